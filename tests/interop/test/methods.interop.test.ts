import { cidOf } from '@cluster/e2e/pins.ts'
import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { needsGo } from '../src/go-program.ts'
import { NEEDS_GO_SERVICE } from '../src/go-service.ts'
import { MixedCluster } from '../src/mixed.ts'
import { call, linesOf, pin, type RestPeer } from '../src/rest.ts'

needsGo()

/** The states of a pin on each peer, by peer id. */
const statesOf = (status: { peer_map: Record<string, { status: string; error: string }> }) =>
  Object.fromEntries(Object.entries(status.peer_map).map(([id, { status: state, error }]) => [id, error || state]))

/** Adds a file, sending its blocks to every peer, and returns its CID. */
async function add(server: RestPeer, content: string): Promise<string> {
  const form = new FormData()
  form.append('file', new Blob([content]), 'file.txt')
  const response = await fetch(`${server.restUrl}/add?cid-version=1&raw-leaves=true`, { method: 'POST', body: form })
  const text = await response.text()
  if (!response.ok) throw new Error(`add on ${server.name}: ${response.status} ${text}`)
  return linesOf(text).at(-1).cid
}

/** Exercises every peer-to-peer RPC method, each through the REST route that triggers it. */
async function expectAllMethods(cluster: MixedCluster, caller: RestPeer, ids: readonly string[]): Promise<void> {
  const everywhere = Object.fromEntries(ids.map((id) => [id, 'pinned']))
  const cid = cidOf(`asked by ${caller.name}`)
  await pin(caller, cid)
  // PinTracker.Status, PinTracker.StatusAll
  await cluster.within(10_000, async () => {
    expect(statesOf(JSON.parse(await call(caller, 'GET', `/pins/${cid}`)))).toEqual(everywhere)
    const all = linesOf(await call(caller, 'GET', '/pins'))
    expect(all.filter((status) => status.cid === cid).map(statesOf)).toEqual([everywhere])
  })
  // PinTracker.Recover, Cluster.RecoverAllLocal
  expect(statesOf(JSON.parse(await call(caller, 'POST', `/pins/${cid}/recover`)))).toEqual(everywhere)
  for (const status of linesOf(await call(caller, 'POST', '/pins/recover')))
    expect(Object.values(statesOf(status)).filter((state) => !/^(pinned|remote)$/.test(state))).toEqual([])
  // Cluster.RepoGCLocal
  const gc = JSON.parse(await call(caller, 'POST', '/ipfs/gc'))
  expect(Object.keys(gc.peer_map).sort()).toEqual(ids)
  expect(Object.values<{ error?: string }>(gc.peer_map).filter(({ error }) => error)).toEqual([])
  // Cluster.IDStream, Cluster.Peers, IPFSConnector.SwarmPeers
  const graph = JSON.parse(await call(caller, 'GET', '/health/graph'))
  expect(Object.keys(graph.cluster_links).sort()).toEqual(ids)
  for (const links of Object.values<string[]>(graph.cluster_links)) expect(links).toHaveLength(ids.length - 1)
  expect(Object.keys(graph.cluster_to_ipfs).sort()).toEqual(ids)
  expect(Object.keys(graph.ipfs_links)).toHaveLength(ids.length)
  // IPFSConnector.BlockStream
  const added = await add(caller, `added by ${caller.name}`)
  await cluster.within(10_000, async () =>
    expect(statesOf(JSON.parse(await call(caller, 'GET', `/pins/${added}`)))).toEqual(everywhere),
  )
}

/** Needs the real Go service: gopeer pins nothing and lacks these routes. */
it('every peer-to-peer method works in both directions with the real Go service', NEEDS_GO_SERVICE, async () => {
  await using ipfs = await FakeKubo.start({ everythingExists: true })
  await using cluster = await MixedCluster.create()
  const group = await cluster.bootstrapGo('ipfs-cluster-service', 2)
  const [go] = group
  if (!go) throw new Error('two peers')
  const ours = await cluster.joinOurs(go, { 'ipfs_connector.ipfshttp.node_multiaddress': ipfs.api })
  const ids = [...group, ours].map(({ id }) => id).sort()
  for (const peer of [...group, ours])
    await cluster.within(30_000, async () => {
      const metrics = JSON.parse(await call(peer, 'GET', '/monitor/metrics/freespace'))
      expect(metrics.map((metric: { peer: string }) => metric.peer).sort()).toEqual(ids)
    })
  await expectAllMethods(cluster, go, ids)
  expect(ipfs.counts.get('dag/import'), 'the blocks added through Go arrived').toBeGreaterThan(0)
  await expectAllMethods(cluster, ours, ids)
  // Go's replicas count only if its statuses have the timestamps of the pins: singly for health, in a listing for the check.
  await cluster.within(10_000, async () => {
    expect(JSON.parse(await call(ours, 'GET', '/health/replicas'))).toMatchObject({ under_replicated: 0 })
    expect(JSON.parse(await call(ours, 'GET', `/peers/${ours.id}/check`))).toMatchObject({ wipe: { safe: true } })
  })
})
