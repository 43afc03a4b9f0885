import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { NEVER_EXPIRES, WHOLE_CLUSTER } from '../src/membership/peers/admin-states.ts'
import { LibraryPeer } from './support/library-peer.ts'

async function stoppedPeer() {
  const peer = await LibraryPeer.create()
  await (await peer.start()).session.logPin(pinOf(cidOf('kept')))
  await peer.stop()
  return { peer, pathOf: (name: string) => join(peer.folder, name) }
}

it("a program's pinset of format 1 or 2 is backed up before it is opened, and a later one is not", async () => {
  const { peer, pathOf } = await stoppedPeer()
  const backup = pathOf('raft.before-3.backup')
  await peer.start()
  await peer.stop()
  expect(existsSync(backup)).toBe(false)
  for (const later of ['raft/history', 'raft/origin.json']) rmSync(pathOf(later), { recursive: true, force: true })
  expect((await peer.start()).session.pinset.count).toBe(1)
  expect(readFileSync(backup, 'utf8').split('\n')).toEqual([
    expect.stringContaining(`"cid":"${cidOf('kept')}"`),
    expect.stringMatching(/^\{"backup":\{"format":1,/),
    '',
  ])
})

const pause = { peer: WHOLE_CLUSTER, what: 'pause', until: NEVER_EXPIRES, saidAt: 1 }

it.each([
  { file: 'an intact', text: JSON.stringify({ format: 1, notes: [pause] }), isPaused: true },
  { file: 'a corrupt', text: '{"format":1,', isPaused: false },
])('$file moves.json of release 1.3.0 is taken over at the first start', async ({ text, isPaused }) => {
  const { peer, pathOf } = await stoppedPeer()
  writeFileSync(pathOf('raft/moves.json'), text)
  for (const _ of [1, 2]) {
    expect(await (await peer.start()).cluster.moves()).toMatchObject({ isPaused })
    expect(existsSync(pathOf('raft/moves.json'))).toBe(false)
    await peer.stop()
  }
})
