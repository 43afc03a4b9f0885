import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pinOf } from '@cluster/interface'
import { cidOf, eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'

const RECORDS = 'raft/peer-releases.json'
const refusalOf = ({ id }: LibraryPeer) => `${id} runs a release before 2.0.0`

/** Three stopped peers with one pin, whose data is that of an old release. */
async function stoppedOldCluster() {
  const peers = await LibraryPeer.three()
  await peers[0].pin('before')
  for (const peer of peers) await peer.names()
  await Promise.all(peers.map((peer) => peer.stop()))
  for (const peer of peers) peer.wipe(RECORDS)
  return peers
}

it('the first start after an upgrade fails while old members run, names them, and converts no data', async () => {
  const [upgraded, ...others] = await stoppedOldCluster()
  for (const peer of others) {
    // The stand-in for an old release must not make this check itself.
    writeFileSync(join(peer.folder, RECORDS), '{"peers":{}}')
    await peer.startAsOld({ waitUntilReady: false })
  }
  // A migration would merge this file into another.
  writeFileSync(join(upgraded.folder, 'raft/moves.json'), '{"notes":[]}')
  const files = readdirSync(upgraded.folder, { recursive: true })
  for (const _ of ['first start', 'restart by a supervisor']) {
    await expect(upgraded.start()).rejects.toMatchObject({
      code: 'OLD_RELEASE',
      data: { peers: expect.arrayContaining(others.map(({ id }) => id)) },
    })
    await upgraded.stop()
  }
  expect(readdirSync(upgraded.folder, { recursive: true })).toEqual(files)
})

it('peers that are upgraded together go on without an old one that returns, until that is upgraded too', async () => {
  const [first, second, last] = await stoppedOldCluster()
  await Promise.all([first.start(), second.start()])
  await first.pin('after')
  const { state } = await last.startAsOld({ waitUntilReady: false })
  await eventually(() => expect(first.logged).toContain(refusalOf(last)))

  await Promise.all([first.stop(), second.stop()])
  const alone = await first.start({ waitUntilReady: false })
  await eventually(() => expect(alone.internals.releases.isOld(last.id)).toBe(true))
  await Promise.all([second.start(), alone.ready])
  await eventually(() => expect(second.running.internals.releases.isOld(last.id)).toBe(true))
  await first.pin('later')
  const listed = await Array.fromAsync(first.running.cluster.peers())
  expect(listed.find(({ id }) => id === last.id)?.error).toContain(refusalOf(last))
  const { conditions } = await first.running.cluster.overview()
  expect(conditions).toContainEqual(expect.objectContaining({ peer: last.id, fix: 'Upgrade it.' }))
  expect(await state.get(cidOf('later'))).toBeUndefined()

  await last.stop()
  await last.start()
  expect(await last.names()).toEqual(['after', 'before', 'later'])
})

it('an old peer can neither lead an upgraded one nor elect it', async () => {
  const [first, second, last] = await LibraryPeer.three()
  await Promise.all([second.stop(), last.stop()])
  await eventually(() => expect(first.running.session.status().leader).toBeUndefined())
  await last.startAsOld({ waitUntilReady: false })
  await eventually(() => expect(first.running.internals.releases.isOld(last.id)).toBe(true))
  await expect(first.running.cluster.pin(pinOf(cidOf('a')), { signal: AbortSignal.timeout(4_000) })).rejects.toThrow()
  expect([first, last].map(({ running }) => running.session.status().leader)).toEqual([undefined, undefined])
})

it.each(['1.2.0', '1.3.0'])('the first start fails too if a member recorded as %s is still old', async (name) => {
  const [upgraded, old] = await stoppedOldCluster()
  writeFileSync(join(old.folder, RECORDS), '{"peers":{}}')
  await old.startAsOld({ waitUntilReady: false })
  writeFileSync(join(upgraded.folder, RECORDS), JSON.stringify({ peers: { [old.id]: name } }))
  await expect(upgraded.start({ waitUntilReady: false })).rejects.toMatchObject({ code: 'OLD_RELEASE' })
})

it('a record that names an old release blocks nothing', async () => {
  const [first, second, off] = await stoppedOldCluster()
  const peers = { [second.id]: '1.3.0', [off.id]: '1.0.0-format3' }
  writeFileSync(join(first.folder, RECORDS), JSON.stringify({ peers }))
  await Promise.all([first.start(), second.start()])
  await first.pin('after')
  expect(await second.names()).toEqual(['after', 'before'])
  expect(first.logged).not.toMatch(/cannot read the release|before 2\.0\.0/)
})

it('an old member is not recorded as a public node, which would open the cluster to others', async () => {
  const [first, , last] = await LibraryPeer.three()
  await last.stop()
  await last.startAsOld({ waitUntilReady: false })
  const { releases, backupGuard } = first.running.internals
  await eventually(() => expect(releases.isOld(last.id)).toBe(true))
  await expect(backupGuard.nodes.ask(last.id)).rejects.toMatchObject({ code: 'OLD_RELEASE' })
  expect(await backupGuard.isPrivate()).toBe(true)
})

it.each(['joins', 'is joined'])('a join is refused if an old peer %s', async (role) => {
  const [old, current] = [await LibraryPeer.create(), await LibraryPeer.create()]
  const member = await (role === 'joins' ? current.start() : old.startAsOld())
  const joining =
    role === 'joins' ? old.startAsOld({ bootstrap: [current.address] }) : current.start({ bootstrap: [old.address] })
  await expect(joining).rejects.toThrow(refusalOf(old))
  expect(member.session.peers.storagePeers()).toHaveLength(1)
})
