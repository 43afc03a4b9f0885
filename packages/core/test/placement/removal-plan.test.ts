import { ALL, account } from '@cluster/account-service/harness'
import type { PeerId } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { now, pass, run } from '@cluster/testkit/harness'
import { describe, expect, it, vi } from 'vitest'
import { a, first, MINUTE, pin, second, start, third, world } from '../holdings/support.ts'
import { virtualPeer } from '../support/virtual-peer.ts'
import { PEERS } from '../support/world.ts'

const planOf = (...peers: PeerId[]) => world.run(world.first.cluster.removalPlan(peers))
const QUORUM = expect.stringMatching(/will not survive the failure of a peer: writes will need/)
const COPIES = expect.stringMatching(/will not survive the failure of a peer: 1 pin will have only one copy/)

describe('the plan of a removal', () => {
  it.each([
    [4, 1, []],
    [3, 1, [QUORUM]],
    [3, 2, [QUORUM, COPIES]],
    [2, 1, [QUORUM, COPIES]],
    [1, 1, []],
  ])('says what a cluster of %i peers will not survive without %i of them', async (size, leaving, warnings) => {
    await start(size)
    await pin(a)
    expect((await planOf(...PEERS.slice(size - leaving, size))).warnings).toEqual(warnings)
    expect([world.members.length, world.first.cluster.adminStates()]).toEqual([size, []])
  })

  it('counts a voter that is down as failed already', async () => {
    await start(4)
    world.crash(3)
    await world.clock.advance(MINUTE)
    expect([(await planOf(third)).warnings, (await planOf(PEERS[3])).warnings]).toEqual([[QUORUM], []])
  })

  it.each([
    [3, []],
    [5, [QUORUM]],
  ])(
    'counts on a member without a vote only if max_voters (%i) has kept it from voting',
    async (maxVoters, warnings) => {
      await start(4)
      world.nonVoters.add(PEERS[3])
      const { consensus } = world.first.deps
      const quorum = { voters: [first, second, third], down: [], failureTolerance: 1, maxVoters }
      vi.spyOn(consensus, 'status').mockReturnValue({ ...consensus.status(), quorum })
      expect((await planOf(third)).warnings).toEqual(warnings)
    },
  )

  it('has no quorum to warn of without a leader', async () => {
    await start(3, {}, [], { isLeaderless: true })
    await world.clock.advance(2_000)
    await pin(a)
    expect((await planOf(third)).warnings).toEqual([])
  })

  it('promises a copy only for the pins that another peer can take', async () => {
    await start(3)
    await pin(a)
    await pin(cidOf('on all three'), 2, first, second, third)
    await pin(cidOf('moves'), 2, first, third)
    await pin(cidOf('elsewhere'), 1, first)
    expect(await planOf(third)).toMatchObject({ copied: 1, reduced: 2, onlyCopies: { count: 0 } })
  })

  it('has only leftovers for a peer that is not a member', async () => {
    await start(2)
    await pin(a)
    expect(await planOf(third)).toMatchObject({ peers: [], warnings: [], onlyCopies: { count: 0 } })
    expect((await planOf(third)).leftovers).toEqual((await planOf(second)).leftovers)
  })
})

describe('a removed machine is said to have', () => {
  const leftoversOf = async ({ cluster }: Awaited<ReturnType<typeof virtualPeer>>) => {
    const { leftovers } = await run(cluster.removalPlan([(await run(cluster.id())).id]))
    return leftovers.map(({ what, fix }) => `${what}. ${fix}`)
  }

  it('only the secret in an empty cluster, which readmits it', async () => {
    expect(await leftoversOf(await virtualPeer())).toEqual([expect.stringMatching(/secret.*daemon --bootstrap/)])
  })

  it('the S3 keys that still work', async () => {
    const peer = await virtualPeer({ hasNewData: true })
    const { accounts } = peer.cluster
    await run(account(peer.cluster, 'alice'))
    const [tokens, full] = [accounts.tokensFor(undefined), { account: 'alice', scopes: ALL }]
    const issued = await run(tokens.createS3Key(full))
    const derived = await run(accounts.tokensFor(await run(accounts.createToken(full))).createS3Key(full))
    await run(tokens.revoke((await run(tokens.createS3Key(full))).id))
    await run(tokens.createS3Key({ ...full, expiresAt: now() + 5_000 }))
    await pass(5_000)
    expect(await leftoversOf(peer)).toEqual([
      expect.stringContaining(`\`ipfs-cluster-ctl tokens revoke ${issued.id} ${derived.id}\``),
      expect.stringMatching(/secret.*only with `ipfs-cluster-ctl peers invite`/),
    ])
  })

  it.each([
    ['api.pinsvcapi.basic_auth_credentials', 'null', 'hidden', 'passwords'],
    ['cluster.webhooks', '[]', 'hidden', 'webhooks'],
    ['consensus.raft.init_peerset', '[]', `["${first}"]`, 'CLUSTER_IDENTITYSEED'],
    ['consensus.crdt.trusted_peers', '["*"]', `["${first}"]`, 'CLUSTER_IDENTITYSEED'],
    ['ipfs_connector.ipfshttp.private_swarm', 'false', 'true', 'swarm key'],
  ])('the content, and what %s holds if that is set', async (key, unset, set, what) => {
    await start(2)
    await pin(a)
    const whatWith = async (value: string) => {
      world.config = [{ key, value, origin: 'default' }]
      return (await planOf(second)).leftovers.map((leftover) => leftover.what)
    }
    const always = [expect.stringContaining('content'), expect.stringContaining('cluster secret')]
    expect(await whatWith(unset)).toEqual(always)
    expect(await whatWith(set)).toEqual([...always, expect.stringContaining(what)])
  })
})
