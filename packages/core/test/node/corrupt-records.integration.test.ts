import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'

it("a peer with a corrupt voters.json takes the cluster's limit, and does not impose its own", async () => {
  const [a, b] = await Promise.all([LibraryPeer.create(), LibraryPeer.create()])
  const settings = { maxVoters: 3 }
  await a.start()
  await b.start({ bootstrap: [a.address], settings })
  // A new leader asks the members at once. A running one can miss a quick restart, and ask only after 30 seconds.
  await Promise.all([a.stop(), b.stop()])
  const file = join(b.folder, 'raft/voters.json')
  writeFileSync(file, '{')
  await Promise.all([a.start(), b.start({ settings })])
  expect(b.logged).toMatch(/voters\.json is corrupt.*Fix: none needed/)
  await eventually(() => readFileSync(file, 'utf8').includes('"maxVoters":5'))
  await b.pin('after')
  expect([a, b].map((peer) => peer.running.cluster.peerStatus().quorum?.maxVoters)).toEqual([5, 5])
}, 30_000)

it.each([false, true])(
  'the advice for a corrupt raft.start restores the pins (raft.older: %s)',
  async (hasOlder) => {
    const [a, b, c] = await LibraryPeer.three()
    await a.pin('kept')
    await c.stop()
    c.wipe('raft')
    const file = join(c.folder, 'raft.start')
    writeFileSync(file, '{')
    if (hasOlder) {
      const older = { peer: a.id, members: [a.id, b.id, c.id], group: a.running.session.status().cluster }
      writeFileSync(join(c.folder, 'raft.older'), JSON.stringify(older))
    }
    const fix = expect.stringMatching(/^start the peer with --bootstrap/)
    await expect(c.start()).rejects.toMatchObject({ code: 'DATA_DAMAGED', fix })
    await c.stop()
    await c.start({ bootstrap: [a.address] })
    expect(await c.names()).toEqual(['kept'])
    await c.stop()
    expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ hadLog: true })
  },
  30_000,
)
