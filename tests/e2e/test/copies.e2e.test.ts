import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'

it('while one of two crdt peers is off, an upload exits with 6, and is pinning until that peer is back', async () => {
  await using cluster = await TestCluster.create()
  const first = await cluster.addPeer({ consensus: 'crdt' })
  const second = await cluster.addPeer({ consensus: 'crdt', initArgs: ['--peers', first.address] })
  for (const peer of cluster.peers) {
    await peer.configure({ 'consensus.crdt.trusted_peers': [first.id, second.id] })
    peer.start()
  }
  for (const peer of cluster.peers) await peer.ready()
  const add = async (name: string, ...flags: string[]) => {
    await writeFile(join(cluster.folder, name), name)
    return first.ctl('add', '-Q', ...flags, join(cluster.folder, name))
  }
  const statusOf = async (cid: string) =>
    JSON.parse(await (await fetch(`http://127.0.0.1:${first.setup.ports.pinsvc}/pins/${cid}`)).text()).status
  await within(30_000, cluster.peers, async () => expect(await first.ctlOk('peers', 'ls')).toContain(second.name))
  expect(await add('before', '--local')).toMatchObject({ code: 0 })

  await second.stop()
  const { code, stdout, stderr } = await add('during')
  expect({ code, stderr }).toEqual({ code: 6, stderr: expect.stringContaining(`${second.name} has none`) })
  expect(await statusOf(stdout.trim())).toBe('pinning')

  second.start()
  await within(60_000, cluster.peers, async () => expect(await statusOf(stdout.trim())).toBe('pinned'))
})
