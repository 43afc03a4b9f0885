import { decodeNode } from '../src/index.ts'
import { bytes, type Member, World } from './world.ts'

export const put = ({ replica }: Pick<Member, 'replica'>, key: string, value = 'v', note?: string) =>
  replica.write([{ key, value: bytes(value), note }])
export const remove = ({ replica }: Member, key: string, note?: string) =>
  replica.write([{ key, value: undefined, note }])
const headOf = ({ store }: Member) => store.dag.state.heads[0] ?? ''
export const nodesOf = async ({ store }: Member) =>
  (await Array.fromAsync(store.dag.nodes())).flat().map(([, node]) => decodeNode(node))
export const hasCaughtUp = (late: Member, source: Member) => () =>
  late.replica.isSynced && late.store.dag.has(headOf(source))

export async function withHistory(length: number) {
  const world = new World()
  const a = await world.start('a')
  const ids: string[] = []
  for (let i = 0; i < length; i++) ids.push(await put(a, `/${i}`).then(() => headOf(a)))
  return { world, a, ids }
}
