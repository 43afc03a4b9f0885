import { run } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import type { PeerOptions } from '../../src/index.ts'
import { virtualPeer } from '../support/virtual-peer.ts'

it("a program's store for admin states carries a pause of moves to its next peer", async () => {
  let saved: Parameters<NonNullable<PeerOptions['adminStates']>['write']>[0] = []
  const adminStates: PeerOptions['adminStates'] = {
    read: async () => saved,
    async write(records) {
      saved = records
    },
  }
  const first = await virtualPeer({ adminStates })
  await run(first.cluster.movesPause())
  await run(first.stop())
  const second = await virtualPeer({ adminStates })
  expect(await run(second.cluster.moves())).toMatchObject({ isPaused: true })
})
