import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { addText } from '../src/pins.ts'

interface Span {
  traceId: string
  spanId: string
  parentSpanId?: string
  name: string
  peer: string
}
interface Sent {
  resourceSpans: {
    resource: { attributes: { key: string; value: { stringValue: string } }[] }
    scopeSpans: { spans: Omit<Span, 'peer'>[] }[]
  }[]
}

/** An OTLP/JSON collector that records each span with the peer that sent it. */
async function startCollector() {
  const spans: Span[] = []
  const server = createServer(async (request, response) => {
    const { resourceSpans } = (await json(request)) as Sent
    for (const { resource, scopeSpans } of resourceSpans) {
      const peer = resource.attributes.find(({ key }) => key === 'service.instance.id')?.value.stringValue ?? ''
      spans.push(...scopeSpans.flatMap((scope) => scope.spans.map((span) => ({ ...span, peer }))))
    }
    response.setHeader('content-type', 'application/json').end('{}')
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => {
    server.closeAllConnections()
    server.close()
  })
  const address = server.address()
  return { spans, url: `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}` }
}

it("a request produces one trace, from the client through raft to every peer's IPFS", async () => {
  const { spans, url } = await startCollector()
  await using cluster = await TestCluster.create()
  const env = { CLUSTER_TRACING_OTLPENDPOINT: url, CLUSTER_TRACING_SAMPLINGPROB: '0' }
  const peers = await cluster.addPeers(2, { env })
  for (const peer of peers) await peer.configure({ 'observations.tracing.enable_tracing': true })
  await cluster.startFixed()
  const [first] = peers
  if (!first) throw new Error('two peers')
  const cid = await addText(first, 'file', 'traced', '&no-pin=true')
  const [traceId, client] = ['4bf92f3577b34da6a3ce929d0e0e4736', '00f067aa0ba902b7']
  for (const peer of peers) {
    const headers = { traceparent: `00-${traceId}-${client}-01` }
    const answer = await fetch(`${peer.restUrl}/pins/${cid}?name=${peer.name}`, { method: 'POST', headers })
    expect(answer.status).toBe(200)
  }
  await within(20_000, peers, async () => {
    expect(new Set(spans.filter(({ name }) => name === 'IPFS: pin').map(({ peer }) => peer)).size).toBe(2)
    expect(spans.filter(({ name }) => name === 'POST /pins/:hash')).toHaveLength(2)
    // Only the leader records a commit span.
    expect(spans.filter(({ name }) => name === 'raft: commit')).toHaveLength(1)
  })
  // All spans belong to the client's trace: no other activity is sampled.
  expect(new Set(spans.map((span) => span.traceId))).toEqual(new Set([traceId]))
  const byId = new Map(spans.map((span) => [span.spanId, span]))
  const rootOf = (span: Span): string => {
    const parent = byId.get(span.parentSpanId ?? '')
    return parent === undefined ? `${span.name} of ${span.parentSpanId}` : rootOf(parent)
  }
  for (const span of spans) expect(rootOf(span)).toBe(`POST /pins/:hash of ${client}`)
})
