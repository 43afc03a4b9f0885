import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { text as textOf } from 'node:stream/consumers'
import { PinType } from '@cluster/interface'
import { LAST_RELEASE } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { identity } from 'multiformats/hashes/identity'
import { expect, it } from 'vitest'
import { ADMIN, adminOf } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { CTL, runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { releaseAt } from '../src/releases.ts'
import { bytesOf, sdkFor } from '../src/s3-clients.ts'
import { type S3Cluster, startS3Cluster, threeOf } from '../src/s3-cluster.ts'
import { downgrade, inHistory, upgrade } from '../src/upgrades.ts'
import { type Write, Writers } from '../src/writers.ts'

const BUCKET = 'objects'

interface Acknowledged {
  readonly text: string
  /** Undefined for an object. */
  readonly cid?: string
  read(peer: Peer): Promise<string>
}

async function ctl({ folder }: S3Cluster, program: string, peer: Peer, ...args: string[]): Promise<string> {
  const login = ['--host', peer.restUrl, '--force-http', '--basic-auth', `${ADMIN.user}:${ADMIN.password}`]
  const env = { HOME: folder, XDG_CACHE_HOME: join(folder, '.cache') }
  const { code, stdout, stderr } = await runCommand(program, [...login, ...args], { env })
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} on ${peer.name}: ${code} ${stdout}${stderr}`)
  return stdout.trim()
}

/** Each kind of write adds to `acknowledged`. The saves alternate between the ctl of both releases. */
function writesTo(cluster: S3Cluster, oldCtl: string, acknowledged: Acknowledged[]): Record<string, Write> {
  const note = (text: string, cid: string, path = '') =>
    void acknowledged.push({ text, cid, read: (peer) => textOf(adminOf(peer).cat(`/ipfs/${cid}${path}`)) })
  const clients = new Map(cluster.peers.map((peer) => [peer, sdkFor(cluster.endpointOf(peer))]))
  const s3Of = (peer: Peer) => clients.get(peer) ?? expect.unreachable()
  let saves = 0
  return {
    async pin(peer, text) {
      const cid = `${CID.createV1(raw.code, identity.digest(Buffer.from(text)))}`
      await adminOf(peer).pin(cid)
      note(text, cid)
    },
    async upload(peer, text) {
      const outputs = await Array.fromAsync(adminOf(peer).add([{ path: text, content: Buffer.from(text) }]))
      note(text, outputs.at(-1)?.cid ?? '')
    },
    async save(peer, text) {
      const folder = join(cluster.folder, `saved-through-${peer.name}`)
      await mkdir(folder, { recursive: true })
      await writeFile(join(folder, 'diary'), text)
      note(text, await ctl(cluster, saves++ % 2 ? oldCtl : CTL, peer, 'save', '--keep', '100', folder), '/diary')
    },
    async put(peer, text) {
      await s3Of(peer).putObject({ Bucket: BUCKET, Key: text, Body: text })
      acknowledged.push({ text, read: async (from) => `${await bytesOf(s3Of(from), BUCKET, text)}` })
    },
  }
}

/** Every peer lists each pin and returns each content. `verifier` is the ctl that then has all replicas read. */
async function expectAll(cluster: S3Cluster, acknowledged: readonly Acknowledged[], verifier: string): Promise<void> {
  const { peers } = cluster
  await Promise.all(
    peers.map(async (peer) => {
      await within(20_000, peers, async () => {
        const pinned = new Set(await Array.fromAsync(adminOf(peer).allocations(PinType.all), ({ cid }) => cid))
        expect(acknowledged.filter(({ cid }) => cid !== undefined && !pinned.has(cid))).toEqual([])
      })
      for (const { text, read } of acknowledged) expect(await read(peer), `from ${peer.name}`).toBe(text)
    }),
  )
  const [first] = threeOf(cluster)
  await within(90_000, peers, () => ctl(cluster, verifier, first, 'verify'))
  await ctl(cluster, verifier, first, 'verify', '--full')
}

it('a rolling upgrade from the last release, and the way back, lose no write', inHistory(LAST_RELEASE), async () => {
  const old = await releaseAt(LAST_RELEASE)
  await using cluster = await startS3Cluster({ programs: old })
  await sdkFor(cluster.endpointOf(threeOf(cluster)[0])).createBucket({ Bucket: BUCKET })
  const acknowledged: Acknowledged[] = []
  const writers = new Writers(cluster.peers, writesTo(cluster, old.ctl, acknowledged))

  await writers.during(async () => {})
  for (const peer of cluster.peers) await writers.during(() => upgrade(peer, () => writers.expectProgress()))
  await expectAll(cluster, acknowledged, old.ctl)

  for (const peer of cluster.peers) await writers.during(() => downgrade(peer, old))
  await expectAll(cluster, acknowledged, CTL)
})
