import { execFileSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@cluster/rest-api/client'
import { expect, it } from 'vitest'
import { adminOf, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Programs } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { releaseAt } from '../src/releases.ts'
import { inHistory } from '../src/upgrades.ts'

const VERSION_1 = '8824fb13'
/** Release 1.1.0, whose leader switches as soon as all members support version 2. */
const SWITCHES_ITSELF = 'c3e50ce9'
const options = inHistory(VERSION_1)

async function* content() {
  yield Buffer.alloc(100)
}

it("accounts change their rules at the operator's command, and then shut out the old release", options, async () => {
  const old = await releaseAt(VERSION_1)
  const eager = await releaseAt(SWITCHES_ITSELF)
  await using cluster = await TestCluster.create()
  const peers = await cluster.addPeers(3)
  const [first, second, last] = peers
  if (!first || !second || !last) throw new Error('three peers')
  for (const peer of peers) {
    peer.setup.programs = old
    const { stdout, stderr } = await peer.service(['config', 'check'])
    const unknown = [...`${stdout}${stderr}`.matchAll(/([\w.]+): unknown key/g)].map(([, key]) => [key, undefined])
    await peer.configure({ ...Object.fromEntries(unknown), ...WITH_ADMIN })
  }
  await cluster.startFixed()
  const token = await newAccount(first, 'tenant')
  const tenant = (peer: Peer) => createClient({ host: peer.restUrl, auth: { token } })
  const expectUsage = (pinned: number, bytes: number) =>
    within(60_000, peers, async () => {
      for (const peer of peers) expect((await adminOf(peer).account('tenant')).usage).toMatchObject({ pinned, bytes })
    })
  const restart = async (peer: Peer, programs?: Programs) => {
    expect(await peer.stop()).toBe(0)
    if (programs === old) expect((await peer.service(['state', 'downgrade'])).code).toBe(0)
    peer.setup.programs = programs
    peer.start()
    await within(60_000, peers, () => tenant(peer).requests())
  }
  const added = tenant(first).add([{ type: 'file', path: 'a', content: content() }], { cidVersion: 1, rawLeaves: true })
  const cid = (await Array.fromAsync(added)).at(-1)?.cid ?? ''

  for (const peer of [first, second]) await restart(peer, eager)
  last.setup.programs = undefined
  expect((await last.service(['upgrade-check'])).stdout).toContain('waits for `ipfs-cluster-ctl finalize-upgrade`')
  await restart(last)
  // This makes the leader try the switch, as its timer does.
  await expect(adminOf(first).suspendAccount('tenant')).rejects.toMatchObject({ code: 'ACCOUNTS_UNSUPPORTED' })

  for (const [i, peer] of [first, second].entries()) {
    await restart(peer)
    await expect(adminOf(peer).suspendAccount('tenant')).rejects.toThrow('finalize-upgrade')
    await expect(tenant(peer).createUploadToken({ maxBytes: 1 })).rejects.toThrow('finalize-upgrade')
    await tenant(peer).setNamedPin(peer.name, cid)
    await expectUsage(i + 2, (i + 2) * 100)
  }
  await restart(last, old)
  await expect(adminOf(first).finalizeUpgrade()).rejects.toThrow('runs an earlier release')
  await restart(last)
  const { backup: before } = await adminOf(first).finalizeUpgrade()
  await expectUsage(3, 100)

  const [backup, filtered] = [join(cluster.folder, 'backup'), join(cluster.folder, 'pins.json')]
  await tenant(first).createToken({ account: 'tenant', scopes: ['read'] })
  await writeFile(backup, adminOf(first).backup())
  await adminOf(first).suspendAccount('tenant')
  expect(await last.stop()).toBe(0)
  expect((await last.service(['state', 'downgrade'])).code).toBe(0)
  last.setup.programs = old
  expect((await last.service(['daemon'])).stderr).toContain('in format 5')

  // Without its data, the old release would replay the log and skip the suspension.
  expect((await last.service(['state', 'cleanup', '--force'])).code).toBe(0)
  last.start({ args: ['--bootstrap', first.address] })
  await within(60_000, [last], async () => expect(last.log).toContain('does not support their current version'))
  await expect(tenant(last).requests()).rejects.toMatchObject({ code: 'STARTING' })
  await last.stop()

  expect(await last.service(['state', 'restore', '--force', before])).toMatchObject({ code: 0 })
  const refused = await last.service(['state', 'import', '--force', backup])
  expect([refused.code === 0, refused.stderr]).toEqual([false, expect.stringContaining('token.id: Invalid input')])
  await writeFile(filtered, execFileSync('grep', ['-Ev', '^\\{"(backup":|(token|request)":\\{"v2":)', backup]))
  expect(await last.service(['state', 'import', '--force', filtered])).toMatchObject({ code: 0 })
  last.setup.programs = undefined
  expect(await last.service(['state', 'import', '--force', backup])).toMatchObject({ code: 0 })
  last.setup.programs = old
  // The data of the old release waits for the command, so it gets only the format that the file needs.
  expect((await last.service(['daemon'])).stderr).toContain('in format 4')
})
