import { isClusterError } from '@cluster/interface'
import { MemoryNetwork } from '@cluster/raft'
import { cidOf, FakeIpfs } from '@cluster/testkit'
import { run } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { createPeer } from '../../src/index.ts'
import { MemoryConsensus } from '../support/memory-consensus.ts'
import { virtualPeer } from '../support/virtual-peer.ts'
import { PEERS } from '../support/world.ts'

const [self, other] = PEERS

const codeOf = (answer: Promise<unknown>): Promise<unknown> =>
  answer.then(
    () => 'answered',
    (err: unknown) => (isClusterError(err) ? err.code : err),
  )

it('a peer that has not caught up reports no pin as unpinned, to users or to other peers', async () => {
  const raftTransport = new MemoryNetwork().transport(self)
  const { cluster, local } = await virtualPeer({ initPeerset: [self, other], raftTransport, waitUntilReady: false })
  const cid = cidOf('a')
  const answers = [
    cluster.status(cid, { local: true }),
    Array.fromAsync(cluster.statusAll(0, { local: true })),
    Array.fromAsync(cluster.statusAll(0)),
    local.status(cid, { from: other }),
    Array.fromAsync(local.statusAll(0, { from: other })),
    local.recover(cid, { from: other }),
    Array.fromAsync(local.recoverAllLocal({ from: other })),
    local.explain(cid, { from: other }),
  ].map(codeOf)
  expect(await run(Promise.all(answers))).toEqual(answers.map(() => 'CATCHING_UP'))
})

it('a stopped peer starts no tasks, since its storage is closed', async () => {
  const memory = new MemoryConsensus()
  const { promise: ready, resolve: catchUp } = Promise.withResolvers<void>()
  const consensus = () => memory.provider(self, { ready })
  const peer = await createPeer({ ipfs: new FakeIpfs(), clock: memory.clock, consensus, waitUntilReady: false })
  await peer.stop()
  catchUp()
  expect(await codeOf(peer.ready)).toBe('STOPPED')
})
