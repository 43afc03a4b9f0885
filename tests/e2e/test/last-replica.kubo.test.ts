import { Kubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { gatedCluster, membersOf } from '../src/gated-cluster.ts'
import type { Peer } from '../src/peer.ts'

const FILES = ['one', 'two', 'three']

/** Returns the CIDs that a Kubo has not pinned. Uses one request, to capture the state right after a command exits. */
async function missingIn(kubo: Kubo, cids: readonly string[]): Promise<string[]> {
  const pins = await (await fetch(`${kubo.url}/pin/ls?type=recursive`, { method: 'POST' })).text()
  return cids.filter((cid) => !pins.includes(cid))
}

/** Runs a command that cannot finish, and expects it to time out. */
async function expectWaiting(peer: Peer, ...command: string[]): Promise<void> {
  const { code, stdout, stderr } = await peer.ctl('--timeout', '2', ...command)
  expect(code, `${command.join(' ')} has reported success: ${stderr}`).not.toBe(0)
  expect(stdout + stderr).toMatch(/deadline|time/i)
}

it('with the default replication, `peers rm` of the old machine waits until the new one holds the pins', async () => {
  const { member, addFiles, start } = await gatedCluster(2, () => Kubo.start())
  const [old, fresh] = [member(0), member(1)]
  await start([old.peer])
  const cids = await addFiles(FILES)
  fresh.gate.close()
  fresh.peer.start({ args: ['--bootstrap', old.peer.address] })
  await fresh.peer.ready()

  await expectWaiting(fresh.peer, 'peers', 'rm', '--allow-one-copy', old.peer.id)
  expect(await membersOf(fresh.peer)).toContain(old.peer.id)
  expect(await missingIn(fresh.kubo, cids)).toEqual(cids)

  const removal = fresh.peer.startCtl('peers', 'rm', '--allow-one-copy', old.peer.id)
  fresh.gate.open()
  expect(await removal.ended).toMatchObject({ code: 0 })
  expect(await missingIn(fresh.kubo, cids)).toEqual([])
  expect(await old.peer.exited()).toBe(0)
})
