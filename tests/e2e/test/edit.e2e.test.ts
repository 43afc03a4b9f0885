import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'

let cluster: TestCluster
let peer: Peer

beforeAll(async () => {
  cluster = await TestCluster.create()
  peer = await cluster.addPeer()
  await cluster.startFixed()
})
afterAll(() => cluster[Symbol.asyncDispose]())

it('edits pins', async () => {
  const ctl = async (words: readonly string[], stdin = '') => {
    const result = await runCommand(CTL, ['--host', peer.restUrl, ...words], { stdin })
    expect(result.code, result.stdout + result.stderr).toBe(0)
    return result
  }
  const file = import.meta.filename
  const added = await ctl(['add', '-Q', '--name', 'tax', '--expire-in', '1d', '--metadata', 'a=1', file])
  expect(added.stderr).toBe('')
  const cid = added.stdout.trim()
  for (const words of [
    'tax --name taxes',
    '--all -r 1 --expire-in 2d',
    '--no-expiry --metadata b=2 -',
    '--with-metadata b=2 --remove-metadata a',
  ])
    expect((await ctl(['pin', 'edit', ...words.split(' ')], cid)).stdout).toMatch(
      /^1 changed, 0 failed\n.* undo \w+\n$/,
    )

  const { name, metadata, replication_factor_max } = JSON.parse((await ctl(['--json', 'pin', 'ls', cid])).stdout)
  expect([name, metadata, replication_factor_max]).toEqual(['taxes', { b: '2' }, 1])
})

it('an upload says that a pin of the same content keeps its name and does not expire', async () => {
  const file = join(cluster.folder, 'report')
  await writeFile(file, 'the annual report')
  const added = await peer.ctlOk('add', '--wait', '--name', 'archive', file)
  const again = await runCommand(CTL, ['--host', peer.restUrl, 'add', '--name', 'copy', '--expire-in', '1h', file])
  expect(again).toMatchObject({ code: 6, stdout: added })
  expect(again.stderr).toContain('keeps its name "archive", not "copy"; its expiry (never)')
  expect(await peer.ctlOk('pin', 'ls')).toMatch(/archive.*Exp: ∞/)
})
