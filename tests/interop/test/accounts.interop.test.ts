import type { Peer } from '@cluster/e2e/peer.ts'
import { cidOf } from '@cluster/e2e/pins.ts'
import { expect, it } from 'vitest'
import { needsGo } from '../src/go-program.ts'
import { describeEachGo, leaderOf, MixedCluster } from '../src/mixed.ts'
import { pin, pinset } from '../src/rest.ts'

needsGo()

const USERS = { 'api.restapi.basic_auth_credentials': { root: 'secret' } }
const ROOT = ['--force-http', '--basic-auth', 'root:secret']

async function expectRefusal(peer: Peer, reason: string): Promise<void> {
  for (const command of [
    ['accounts', 'create', 'alice'],
    ['pin', 'set', 'site', cidOf('site')],
  ]) {
    const { code, stdout } = await peer.ctl(...ROOT, ...command)
    expect(code).not.toBe(0)
    expect(stdout).toContain(`cannot use accounts or named pins: ${reason}`)
  }
}

describeEachGo('%s', (kind) => {
  it('accounts and named pins are refused while a Go peer leads', async () => {
    await using cluster = await MixedCluster.create()
    const [go] = await cluster.bootstrapGo(kind, 1)
    if (!go) throw new Error('one peer')
    const ours = await cluster.joinOurs(go, USERS)
    await expectRefusal(ours, `the leader ${go.id} is a Go peer`)
    await ours.ctlOk(...ROOT, 'pin', 'add', '--no-status', cidOf('after'))
    await cluster.within(5_000, async () => expect([...(await pinset(go)).keys()]).toEqual([cidOf('after')]))
    expect(await go.rejected()).toBe(0)
  })

  it('accounts are refused until the Go peer is removed', async () => {
    await using cluster = await MixedCluster.create({ hasIpfs: true })
    const group = await cluster.bootstrapOurs(2, USERS)
    const leader = await leaderOf(group)
    const go = await cluster.addGo(kind)
    await go.join(leader.address)
    for (const peer of group) await expectRefusal(peer, `${go.id} is a Go peer`)
    await pin(go, cidOf('from go'))
    expect(await go.rejected()).toBe(0)

    await leader.ctlOk(...ROOT, 'peers', 'rm', go.id)
    await leader.ctlOk(...ROOT, 'accounts', 'create', 'alice')
  })

  it('no Go peer can join a cluster with accounts', async () => {
    await using cluster = await MixedCluster.create({ hasIpfs: true })
    const group = await cluster.bootstrapOurs(2, USERS)
    const leader = await leaderOf(group)
    await leader.ctlOk(...ROOT, 'accounts', 'create', 'alice')
    for (const peer of group) {
      const late = await cluster.addGo(kind)
      const failure = await late.join(peer.address).then(() => 'it has joined', String)
      expect(failure + late.log).toContain(`this cluster uses accounts or named pins, but ${late.id} is a Go peer`)
      await peer.ctlOk(...ROOT, '--account', 'alice', 'pin', 'add', '--no-status', cidOf(peer.name))
      const listing = await peer.ctlOk(...ROOT, 'peers', 'ls')
      expect(listing.match(/Sees \d+ other peers/g)).toEqual(group.map(() => 'Sees 1 other peers'))
    }
    expect(await leader.ctlOk(...ROOT, 'requests', 'ls', '--count')).toBe('2\n')
  })
})
