import { chownSync, mkdirSync, writeFileSync } from 'node:fs'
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

async function setUp() {
  const kubo = await FakeKubo.start()
  const [home, folder] = [temporaryFolder(), temporaryFolder()]
  vi.stubEnv('HOME', home)
  onTestFinished(async () => {
    vi.unstubAllEnvs()
    await kubo[Symbol.asyncDispose]()
  })
  kubo.config = { Identity: { PeerID: 'id' }, Datastore: { Spec: { type: 'flatfs', path: 'blocks', sync: false } } }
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
