import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pinOf } from '@cluster/interface'
import { FakeKubo, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { afterAll, expect, it } from 'vitest'
import { readConfig } from '../src/config/load.ts'
import type { JsonObject } from '../src/config/walk.ts'
import { checkIpfs } from '../src/doctor/clock-and-ipfs.ts'
import { createIpfs } from '../src/peer/ipfs.ts'
import { changed } from './config/golden-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'service-ipfs-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const CID = 'bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku'
const ipfsOf = (section: JsonObject) => {
  const { config } = readConfig(changed({ ipfs_connector: section }), 'service.json', folder, {})
  return createIpfs(config, folder, { clock: new VirtualClock(), logger: new MemoryLogger() })
}

it('signals after many changes, so that metrics can be refreshed immediately', async () => {
  await using kubo = await FakeKubo.start({ everythingExists: true })
  const { connector, onManyChanges } = await ipfsOf({
    ipfshttp: { node_multiaddress: kubo.api, informer_trigger_interval: 2 },
  })
  let told = 0
  onManyChanges(() => told++)
  await connector.pin(pinOf(CID))
  expect(told).toBe(1)
  await connector.stop()
})

it('caps the free space at what is available on the disk of Kubo', async () => {
  await using kubo = await FakeKubo.start()
  kubo.fail('diag/sys', { type: 'answer', status: 200, body: '{"diskinfo":{"free_space":7,"total_space":7}}' })
  const { connector, freeBytes } = await ipfsOf({ ipfshttp: { node_multiaddress: kubo.api } })
  expect(await freeBytes()).toBe(7n)
  await connector.stop()
})

it('passes its settings to the embedded node', async () => {
  const { connector, address } = await ipfsOf({ embedded: { folder: 'blocks', unpin_disable: true } })
  expect(address).toBe(`the embedded node in ${join(folder, 'blocks')}`)
  expect(connector.keepsPins).toBe(true)
  await expect(connector.unpin(CID)).rejects.toThrow('disallowed by configuration')
})

it('doctor reports a missing repository, unless the variable that it recommends is set', async () => {
  mkdirSync(join(folder, 'raft/pinned'), { recursive: true })
  const findings = async (env: Record<string, string>) => {
    const { config } = readConfig(changed({ ipfs_connector: { embedded: {} } }), 'service.json', folder, env)
    return JSON.stringify(await checkIpfs(config, folder, new MemoryLogger(), ''))
  }
  expect(await findings({})).toMatch(/repository is not in.*holds none.*CLUSTER_EMBEDDED_REPLACES=unknown/)
  expect(await findings({ CLUSTER_EMBEDDED_REPLACES: 'unknown' })).toContain('free on its disk')
})
