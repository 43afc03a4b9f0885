import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, statSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'

it('a directory comes out identical through a peer to which it is not allocated, also as a CAR', async () => {
  await using cluster = await TestCluster.create()
  const [holder, other] = await cluster.addPeers(2)
  await cluster.startFixed()
  if (holder === undefined || other === undefined) throw new Error('the cluster needs two peers')
  const at = (name: string) => join(cluster.folder, name)
  const large = randomBytes(3_000_000)
  mkdirSync(at('in/empty'), { recursive: true })
  writeFileSync(at('in/large'), large, { mode: 0o600 })
  utimesSync(at('in/large'), 1, 1)
  writeFileSync(at('in/ü #1'), '')
  symlinkSync('../nowhere', at('in/link'))
  // macOS has no file names that are not UTF-8.
  if (process.platform === 'linux') writeFileSync(Buffer.from(at('in/caf\xe9'), 'latin1'), 'x')
  const add = async (...args: string[]) =>
    (
      await holder.ctlOk('add', '-Q', '--wait', '--rmin', '1', '--rmax', '1', '--allocations', holder.id, ...args)
    ).trim()
  const cid = await add('-r', '--preserve-mode', '--preserve-mtime', at('in'))

  await other.ctlOk('get', '-o', at('out'), cid)
  execFileSync('diff', ['-r', '--no-dereference', at('in'), at('out')])
  await other.ctlOk('get', '-o', at('single'), `${cid}/large`)
  for (const name of ['out/large', 'single'])
    expect(statSync(at(name))).toMatchObject({ mode: 0o100600, mtimeMs: 1000 })

  const part = await fetch(`${other.restUrl}/content/ipfs/${cid}/large`, { headers: { range: 'bytes=262000-600000' } })
  expect(Buffer.from(await part.arrayBuffer()).equals(large.subarray(262_000, 600_001))).toBe(true)

  await other.ctlOk('get', '--format', 'car', '-o', at('out.car'), cid)
  expect(readFileSync(at('out.car')).length).toBeGreaterThan(large.length)
  expect(await add('--format', 'car', at('out.car'))).toBe(cid)
})
