import type { Dag } from './dag.ts'
import { cidOfNode, decodeNode } from './wire.ts'

/** Yields the stored DAG as a Graphviz graph, in the notation of go-ds-crdt. */
export async function* dotOf(dag: Pick<Dag, 'state' | 'nodes'>): AsyncGenerator<string> {
  const lines = (ids: readonly string[], end: string) => ids.map((id) => `${cidOfNode(id)}${end}`).join('')
  yield `digraph CRDTDAG {\nsubgraph heads {\n${lines(dag.state.heads, '\n')}}\n`
  for await (const found of dag.nodes())
    for (const [id, bytes] of found) {
      const cid = String(cidOfNode(id))
      const { links, delta } = decodeNode(bytes)
      const label = `${delta.priority} | ${cid.slice(-4)}: +${delta.elements.length} -${delta.tombstones.length}`
      yield `${cid} [label="${label}"]\n${cid} -> {${lines(links, ' ')}}\nsubgraph sg_${cid} {\n${lines(links, '\n')}}\n`
    }
  yield '}\n'
}
