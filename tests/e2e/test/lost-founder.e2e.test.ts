import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { PLAIN } from '../src/elections.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'
import { state } from '../src/state.ts'

const [BEFORE, MEANWHILE] = [cidOf('before the loss'), cidOf('on the new volume')]

/** Builds a cluster whose joiners keep `--bootstrap` in their units, cuts the power, and restarts the founder empty. */
async function afterLoss(test: TestCluster) {
  const [a, b, c] = await test.addPeers(3, PLAIN)
  if (!a || !b || !c) throw new Error('three peers')
  const unit = { args: ['--bootstrap', a.address] }
  const start = async (...peers: readonly Peer[]) => {
    for (const peer of peers) peer.start(unit)
    await Promise.all(peers.map((peer) => peer.ready()))
  }
  a.start()
  await a.ready()
  await start(b, c)
  await pin(a, BEFORE)
  await Promise.all([a, b, c].map((peer) => peer.kill()))
  for (const name of ['raft', 'raft.start', 'raft.format', 'peerstore'])
    await rm(join(a.setup.folder, name), { recursive: true })
  return { a, b, c, start }
}

it('members with --bootstrap in their units keep their pins when the founder loses its volume, and it rejoins them', async () => {
  await using test = await TestCluster.create()
  const { a, b, c, start } = await afterLoss(test)
  await start(a)
  await start(b, c)
  for (const peer of [b, c]) await expectPins(peer, [BEFORE])
  await within(30_000, [a, b, c], async () => {
    await expectPins(a, [BEFORE])
    await expectGoodStart([a, b, c])
  })
})

it('a founder that has taken writes on its new volume stops, and its pins can be merged from the old log', async () => {
  await using test = await TestCluster.create()
  const { a, b, c, start } = await afterLoss(test)
  a.start()
  await a.ready()
  await pin(a, MEANWHILE)
  await start(b, c)
  await expectPins(b, [BEFORE])
  expect(await a.exited()).toBe(7)
  expect(a.log).toMatch(/split brain: .*state export/)

  expect((await a.service(['doctor'])).stdout).toMatch(/FAIL +state.*split brain/)

  // As a script would that is run twice.
  for (const _ of [1, 2]) await state(a, ['cleanup', '--force'])
  const file = join(test.folder, 'pins.json')
  await state(a, ['export', '--old', '0', '--backup', '--file', file])
  expect(await a.service(['state', 'export', '--file', file])).toMatchObject({ code: 2 })
  expect(await readFile(file, 'utf8')).toContain(MEANWHILE)
  a.start()
  await a.ready()
  expect(await a.ctlOk('restore', '--merge', '--dry-run', file)).toContain(MEANWHILE)
  await a.ctlOk('restore', '--merge', file)
  await within(10_000, [a, b, c], async () => {
    for (const peer of [a, b, c]) await expectPins(peer, [BEFORE, MEANWHILE])
  })
})
