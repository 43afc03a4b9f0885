import { chownSync, mkdirSync, utimesSync, writeFileSync } from 'node:fs'
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { ipfsHttpConfig } from '@cluster/ipfs-connector'
import { FakeKubo, MemoryLogger, needs } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { ServiceConfig } from '../src/config/schema.ts'
import { checkIpfs } from '../src/doctor/clock-and-ipfs.ts'
import { findingLine } from '../src/doctor/finding.ts'
import { temporaryFolder } from './folder.ts'

const FLUSHES = [expect.stringMatching(/^PASS .*the peer flushes the disk of/)]
const UNREACHABLE = [expect.stringMatching(/^FAIL .*cannot reach its disk.*Fix: .*"sync": true.*blocks_disk/)]
const RESTART = [expect.stringMatching(/^FAIL .*changed since it started.*Fix: restart Kubo/)]

const configWith = (sync: boolean) => ({
  Identity: { PeerID: 'id' },
  Datastore: { Spec: { type: 'flatfs', path: 'blocks', sync } },
})

async function setUp() {
  const kubo = await FakeKubo.start()
  const [home, folder] = [temporaryFolder(), temporaryFolder()]
  vi.stubEnv('HOME', home)
  onTestFinished(async () => {
    vi.unstubAllEnvs()
    await kubo[Symbol.asyncDispose]()
  })
  kubo.config = configWith(false)
  const mountRepository = () => {
    mkdirSync(join(home, '.ipfs/blocks/AB'), { recursive: true })
    writeFileSync(join(home, '.ipfs/config'), JSON.stringify(kubo.config))
  }
  const doctor = async (settings: { blocks_disk?: string } = {}) => {
    const ipfshttp = ipfsHttpConfig.parse({ node_multiaddress: kubo.api, ...settings })
    const findings = await checkIpfs({ ipfs_connector: { ipfshttp } } as ServiceConfig, folder, new MemoryLogger(), '')
    return findings.filter(({ subject }) => subject === 'Kubo').map(findingLine)
  }
  return { kubo, home, folder, mountRepository, doctor }
}

it('fails a Kubo that does not sync its blocks, unless the peer can flush its disk', async () => {
  const { home, mountRepository, doctor } = await setUp()
  expect([await doctor(), await doctor({ blocks_disk: home })]).toEqual([UNREACHABLE, FLUSHES])
  mountRepository()
  expect(await doctor()).toEqual(FLUSHES)
})

it('fails a Kubo on FUSE until it has been restarted with sync', async () => {
  const { kubo, home, mountRepository, doctor } = await setUp()
  const spy = vi.spyOn(fs, 'statfs').mockResolvedValue(Object.assign(await fs.statfs(home), { type: 0x65735546 }))
  syncBuiltinESMExports()
  onTestFinished(() => {
    spy.mockRestore()
    syncBuiltinESMExports()
  })
  const fuse = [expect.stringMatching(/^FAIL .*FUSE.*Fix: stop Kubo, set "sync": true.*start it$/)]
  expect(await doctor({ blocks_disk: home })).toEqual(fuse)
  mountRepository()
  expect(await doctor()).toEqual(fuse)
  const api = join(home, '.ipfs/api')
  writeFileSync(api, kubo.api)
  utimesSync(api, 0, 0)
  kubo.config = configWith(true)
  mountRepository()
  expect(await doctor()).toEqual(RESTART)
  writeFileSync(api, kubo.api)
  expect(await doctor()).toEqual([])
})

it('fails a Kubo on another machine that has not been restarted with sync', async () => {
  const { kubo, doctor } = await setUp()
  kubo.config = configWith(true)
  const body = JSON.stringify({ OldCfg: configWith(false) })
  kubo.fail('config/profile/apply', { type: 'answer', status: 200, body }, 1)
  expect(await doctor()).toEqual(RESTART)
  expect(await doctor()).toEqual([])
})

it('fails a Kubo that hides its configuration, unless the peer can flush its disk', async () => {
  const { kubo, home, doctor } = await setUp()
  kubo.fail('config/show', { type: 'answer', status: 403, body: 'forbidden' })
  expect(await doctor()).toEqual([expect.stringMatching(/^FAIL .*Fix: allow \/api\/v0\/config\/show/)])
  expect(await doctor({ blocks_disk: home })).toEqual(FLUSHES)
})

it(
  "fails a repository that only root, and not the peer's user, can read",
  needs('root', process.getuid?.() === 0),
  async () => {
    const { folder, mountRepository, doctor } = await setUp()
    mountRepository()
    chownSync(folder, 12_345, 12_345)
    expect(await doctor()).toEqual(UNREACHABLE)
  },
)
