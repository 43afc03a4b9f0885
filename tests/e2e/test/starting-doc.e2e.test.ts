import { cp, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { expectGoodStart } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { inShell, joinTokenIn, tryInShell } from '../src/guide-shell.ts'
import { commandsOf } from '../src/pages.ts'
import type { Peer } from '../src/peer.ts'
import { addText, pinnedEverywhere } from '../src/pins.ts'

it('the commands in starting.md work as documented', async () => {
  await using cluster = await TestCluster.create()
  const peers = await cluster.newPeers(3, { secret: undefined })
  const [first, second, clone] = peers
  if (!first || !second || !clone) throw new Error('expected three peers')
  const lines = await commandsOf('starting')
  const next = (words: string): string => {
    expect(lines[0]).toContain(` ${words}`)
    return lines.shift() ?? ''
  }
  const start = (peer: Peer, line: string, token = '') => {
    peer.start({ args: line.replace('TOKEN', token).split(' ').slice(2), env: peer.initEnv })
    return peer.ready()
  }

  await inShell(first, next('init --ipfs embedded'))
  await start(first, next('daemon'))
  const [invite, unit] = [next('peers invite'), next('daemon --join')]
  const spent = joinTokenIn(await inShell(first, invite))
  await start(second, unit, spent)
  const old = await addText(first, 'file', 'older than the clone')
  await pinnedEverywhere(first, old, [first, second])

  await second.stop()
  await cp(second.setup.folder, clone.setup.folder, { recursive: true })
  await start(second, unit, spent)
  await inShell(clone, next('reset'))
  expect(await inShell(clone, 'ipfs-cluster-service state export --old 0')).toContain(old)
  expect((await tryInShell(clone, 'ipfs-cluster-service daemon')).stderr).toContain('will not start a new cluster')
  await start(clone, next('daemon --join'), joinTokenIn(await inShell(first, invite)))
  const keyOf = ({ setup }: Peer) => readFile(join(setup.folder, 'ipfs', 'key'))
  await pinnedEverywhere(first, await addText(clone, 'file', 'from the clone'), peers)
  expect(await keyOf(clone)).not.toEqual(await keyOf(second))

  next('peers ls')
  await expectGoodStart(peers)
  expect(await inShell(first, next('status'))).toMatch(/; (leader|voter, led by)/)
  expect((await tryInShell(first, next('doctor'))).stdout).toMatch(/PASS/)

  const restart = next('daemon')
  for (const peer of peers) expect(await peer.stop()).toBe(0)
  await Promise.all(peers.map((peer) => start(peer, restart)))

  await inShell(first, next('peers rm').replace(/12D3\w+/, second.id))
  expect(await second.exited()).toBe(0)
  expect((await tryInShell(second, unit.replace('TOKEN', `${spent}`))).stderr).toContain('has since been removed')
  await inShell(second, next('state cleanup'))
  expect(lines).toEqual([])
})
