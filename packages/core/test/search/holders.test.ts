import { ClusterError, type PeerId, PinKey, pinOf, type ResolveNameOptions } from '@cluster/interface'
import { afterEach, describe, expect, it } from 'vitest'
import type { PeerClient } from '../../src/common/rpc/rpc-remote-peers.ts'
import { lookUp } from '../../src/services/accounts/following.ts'
import { cidOf } from '../support/cids.ts'
import { PEERS, World, type WorldOptions } from '../support/world.ts'

let world: World
afterEach(() => world.stop())

const [first, second, third] = PEERS
const [wanted, block, upload] = [cidOf('wanted'), cidOf('missing block'), cidOf('upload')]

/** Three peers. The first wants to search for a pin, and the second takes the writes. */
async function start(options: WorldOptions = {}, isFollower = false) {
  world = await World.start(3, (i) => ({ disableRepinning: true, followerMode: isFollower && i === 0 }), [], options)
  if (isFollower) world.untrusted.add(first)
  await world.clock.advance(2_000)
  await world.peer(1).deps.consensus.logPin(pinOf(wanted, { metadata: { [PinKey.search]: 'auto' } }))
}

/** Without peers, the upload is replicated everywhere. */
async function allocateUpload(...allocations: PeerId[]) {
  const factor = allocations.length || -1
  const pin = pinOf(upload, { replicationFactorMin: factor, replicationFactorMax: factor })
  await world.peer(1).deps.consensus.logPin({ ...pin, allocations })
  await world.clock.advance(2_000)
}

const refusal = () =>
  world.run(world.first.deps.search.refusal({ cid: wanted, block, signal: new AbortController().signal }))
const cause = async () => (await refusal())?.cause

describe('with raft, a search', () => {
  it('begins although members have the root, but not if one has the missing block', async () => {
    await start()
    world.peer(2).ipfs.blocks.set(wanted, Uint8Array.of(1))
    expect(await cause()).toBeUndefined()
    world.peer(2).ipfs.blocks.set(block, Uint8Array.of(1))
    expect(await cause()).toBe(`peer ${third} has block ${block}`)
  })

  it('waits for a silent member', async () => {
    await start()
    world.frozen.add(third)
    expect(await cause()).toContain(`peer ${third} does not answer`)
  })

  it('needs `always` while a member runs Go', async () => {
    const tap = (client: PeerClient): PeerClient => ({
      ...client,
      call: (peer, method, arg, options) =>
        peer === third && /Holdings|BlockGet/.test(method)
          ? Promise.reject(new ClusterError('RPC_NOT_AUTHORIZED', { method }))
          : client.call(peer, method, arg, options),
    })
    await start({ tap })
    expect(await cause()).toContain(`peer ${third} does not say which blocks it has`)
    const edit = world.first.cluster.editPins({ cids: [wanted] }, { metadata: { [PinKey.search]: 'always' } })
    await world.run(Array.fromAsync(edit))
    expect(await cause()).toBeUndefined()
  })

  it('for the directories of a followed name waits for a member that is down', async () => {
    await start()
    const answers: unknown[] = []
    const resolveName = async (_: string, options?: ResolveNameOptions) => {
      answers.push(await options?.maySearch?.(block))
      return { cid: wanted, records: [] }
    }
    const follow = () => world.run(lookUp({ ...world.first.deps, ipfs: { resolveName } }, '/ipns/docs.example/a', {}))
    await follow()
    world.crash(2)
    await follow()
    expect(answers).toEqual([true, false])
  })
})

describe('with crdt, a search', () => {
  const SILENT = `peer ${third} does not answer, and may have the content as part of the upload ${upload}`

  async function takeThirdOffline() {
    world.crash(2)
    await world.clock.advance(60_000)
    Object.assign(world.first.deps.consensus.sync ?? {}, { offlinePeers: () => [third] })
  }

  it('waits for an offline peer only while an upload is allocated to it', async () => {
    await start({ isLeaderless: true })
    await takeThirdOffline()
    expect(await cause()).toBeUndefined()
    await allocateUpload(third)
    expect(await cause()).toBe(SILENT)
    await allocateUpload(second)
    await world.clock.advance(30_000)
    // A refusal drops the outdated scan.
    await refusal()
    expect(await cause()).toBeUndefined()
  })

  it('waits for an offline peer while an upload has not arrived, until `peers rm`', async () => {
    await start({ isLeaderless: true })
    world.first.ipfs.stuck.add(upload)
    await allocateUpload()
    await takeThirdOffline()
    expect(await refusal()).toEqual({ cause: SILENT, fix: expect.stringContaining(`peers rm ${third}`) })
    await world.run(Array.fromAsync(world.first.cluster.peerRemoval(third, {})))
    expect(await cause()).toBeUndefined()
  })

  it('does not wait for an offline peer whose uploads are complete here', async () => {
    await start({ isLeaderless: true })
    await allocateUpload()
    await takeThirdOffline()
    expect(await cause()).toBeUndefined()
  })

  it('asks an untrusted peer only if an upload is allocated to it', async () => {
    await start({ isLeaderless: true })
    world.untrusted.add(third)
    world.peer(2).ipfs.blocks.set(block, Uint8Array.of(1))
    expect(await cause()).toBeUndefined()
    await allocateUpload(third)
    expect(await cause()).toBe(`peer ${third} has block ${block}`)
  })

  it('begins on a follower only while it holds every upload', async () => {
    await start({ isLeaderless: true }, true)
    await allocateUpload()
    expect(await cause()).toBeUndefined()
    await allocateUpload(third)
    expect(await refusal()).toEqual({
      cause: expect.stringContaining(`peer ${third} does not say`),
      fix: expect.stringContaining('=always` on a peer that is not a follower'),
    })
  })
})
