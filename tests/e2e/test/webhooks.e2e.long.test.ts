import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { FakeKubo } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { ADMIN, adminOf, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'
import { freePorts } from '../src/ports.ts'
import { secret, startReceiver } from '../src/webhook-receiver.ts'

const AS_ADMIN = `Basic ${btoa(`${ADMIN.user}:${ADMIN.password}`)}`

async function call(peer: Peer, method: string, path: string, authorization = AS_ADMIN): Promise<string> {
  const response = await fetch(peer.restUrl + path, { method, headers: { authorization } })
  const body = await response.text()
  expect(response.ok, body).toBe(true)
  return body
}

async function startPeers(cluster: TestCluster, broken: string): Promise<Peer[]> {
  const add = async (name: string) => {
    const kubo = await FakeKubo.start({ everythingExists: true })
    onTestFinished(() => kubo[Symbol.asyncDispose]())
    kubo.contents.set(broken, { type: 'broken', message: 'bad block' })
    const peer = await cluster.addPeer({ name, ipfs: { kubo: kubo.api } })
    await peer.configure({ ...WITH_ADMIN, 'cluster.monitor_ping_interval': '1s', 'cluster.webhook_alert_delay': '2s' })
  }
  await Promise.all(['a', 'b', 'c'].map(add))
  await cluster.startFixed()
  return cluster.peers
}

it('sends signed events once, and loses none with the receiver down and the leader killed', async () => {
  await using cluster = await TestCluster.create()
  const [good, broken, requested, late] = [cidOf('good'), cidOf('broken'), cidOf('requested'), cidOf('late')]
  const [receiver, peers] = await Promise.all([startReceiver(), startPeers(cluster, broken)])
  const matching = (type: string, data: object, status = 204) =>
    receiver.received.filter(
      (event) =>
        event.type === type &&
        event.status === status &&
        Object.entries(data).every(([key, value]) => event.data[key] === value),
    )
  const arrival = (type: string, data: object, status = 204) =>
    within(
      30_000,
      peers,
      async () => matching(type, data, status)[0] ?? expect.fail(`no ${type} ${JSON.stringify(data)}`),
    )

  for (const peer of peers) {
    expect(existsSync(join(peer.setup.folder, 'webhooks'))).toBe(false)
    await peer.configure({ 'cluster.webhooks': [{ url: receiver.url, secret }] })
    const shown = (await call(peer, 'POST', '/config/reload')) + (await call(peer, 'GET', `/peers/${peer.id}/config`))
    expect(shown).toContain('cluster.webhooks')
    expect(shown).not.toMatch(/path-token|whsec_/)
  }
  const { leader: leaderId } = JSON.parse(await call(peers[0] as Peer, 'GET', '/health/ready'))
  const [leader, other, last] = peers.toSorted((a, b) => Number(b.id === leaderId) - Number(a.id === leaderId))
  if (leader?.id !== leaderId || !leader || !other || !last) throw new Error('expected a leader and two followers')

  await call(other, 'POST', `/pins/${good}?name=good&replication=2`)
  await call(other, 'POST', `/pins/${broken}`)
  const asBob = `Bearer ${await newAccount(other, 'bob')}`
  for (const cid of [requested, broken]) await call(other, 'POST', `/pins/${cid}`, asBob)
  expect((await arrival('pin.replicated', { cid: good })).data).toMatchObject({
    name: 'good',
    replicas: { confirmed: 2, required: 2 },
  })
  await arrival('pin.failed', { cid: broken })
  await arrival('request.failed', { account: 'bob', cid: broken })
  const { data } = await arrival('request.pinned', { account: 'bob', cid: requested })
  expect(JSON.stringify(await adminOf(other, 'bob').requests())).toContain(data.request_id)
  await arrival('pin.replicated', { cid: requested })

  receiver.status = 503
  await call(other, 'POST', `/pins/${late}`)
  const refused = await arrival('pin.replicated', { cid: late }, 503)
  await leader.kill()
  receiver.status = 204
  expect((await arrival('pin.replicated', { cid: late })).id).toBe(refused.id)

  const down = { name: 'ClusterPeerDown', peer: leader.id }
  const firing = await arrival('alert.firing', down)
  leader.start()
  expect((await arrival('alert.resolved', down)).data.alert).toBe(firing.id)
  expect(matching('alert.firing', down)).toHaveLength(1)
  for (const cid of [good, late]) expect(matching('pin.replicated', { cid })).toHaveLength(1)
  expect(matching('pin.replicated', { cid: broken })).toEqual([])

  await Promise.all([leader.kill(), other.kill()])
  await arrival('alert.firing', { name: 'ClusterWithoutLeader', reported_by: last.id })
  for (const peer of peers) expect(peer.log).not.toMatch(/path-token|whsec_|periodic task failed.*(webhooks|alerts)/)
})

it('a crdt peer keeps its queue through kill -9, and counts it in its metrics', async () => {
  await using cluster = await TestCluster.create()
  await using kubo = await FakeKubo.start({ everythingExists: true })
  const [receiver, [port]] = await Promise.all([startReceiver(), freePorts(1)])
  const env = { CLUSTER_METRICS_ENABLESTATS: 'true', CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${port}` }
  const peer = await cluster.addPeer({ consensus: 'crdt', ipfs: { kubo: kubo.api }, env })
  await peer.configure({ 'cluster.webhooks': [{ url: receiver.url, secret }], 'cluster.webhook_alert_delay': '1s' })
  const shows = (line: RegExp) =>
    within(30_000, [peer], async () =>
      expect(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()).toMatch(line),
    )
  receiver.status = 503
  peer.start()
  await peer.ready()
  await call(peer, 'POST', `/pins/${cidOf('kept')}`)
  await shows(/^ipfscluster_webhook_failures_total{.*} [2-9]/m)
  await shows(/^ipfscluster_webhook_queue_length{.*} 1$/m)
  await peer.kill()
  receiver.status = 204
  peer.start()
  await shows(/^ipfscluster_webhook_deliveries_total{.*} 1$/m)
  expect(new Set(receiver.received.map(({ id }) => id)).size).toBe(1)
  await kubo.stopListening()
  await shows(/^ipfscluster_webhook_deliveries_total{.*} 2$/m)
  expect(receiver.received.at(-1)).toMatchObject({
    type: 'alert.firing',
    data: { name: 'ClusterIpfsDown', peer: peer.id },
  })
  expect(await peer.stop()).toBe(0)
})
