import { createHash } from 'node:crypto'
import { request } from 'node:http'
import { describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { allocations, cidOf } from '../src/pins.ts'

const CHUNK = 262_144
/** One chunk per shard. */
const QUERY = `shard=true&shard-size=${CHUNK + 100_000}&raw-leaves=true&name=big`

/** Returns chunk number `n`. Each number gives different bytes, and the same number always gives the same bytes. */
const chunk = (n: number): Buffer => {
  const block = createHash('sha256').update(`chunk ${n}`).digest()
  return Buffer.concat(Array.from({ length: CHUNK / block.length }, () => block))
}

/** An upload whose pace the test controls. */
class Upload {
  readonly #boundary = 'shards'
  readonly #request: ReturnType<typeof request>
  readonly #ended: Promise<string>
  said = ''

  constructor(peer: Peer) {
    const headers = { 'Content-Type': `multipart/form-data; boundary=${this.#boundary}` }
    this.#request = request(`${peer.restUrl}/add?${QUERY}`, { method: 'POST', headers })
    this.#ended = new Promise((resolve, reject) => {
      this.#request.on('error', reject).on('response', (response) => {
        response.setEncoding('utf8').on('data', (text) => {
          this.said += text
        })
        response.on('error', reject).on('end', () => resolve(this.said))
      })
    })
    // Avoid an unhandled rejection, since a test that aborts the upload does not await the result.
    this.#ended.catch(() => undefined)
    this.#request.write(
      `--${this.#boundary}\r\nContent-Disposition: form-data; name="file"; filename="big"\r\n` +
        'Content-Type: application/octet-stream\r\n\r\n',
    )
  }

  send(from: number, to: number): void {
    for (let n = from; n < to; n++) this.#request.write(chunk(n))
  }

  /** Finishes the upload and returns the reported CIDs, by name. */
  async finish(): Promise<Map<string, string>> {
    this.#request.end(`\r\n--${this.#boundary}--\r\n`)
    const lines = (await this.#ended).split('\n').filter((line) => line !== '')
    return new Map(lines.map((line) => JSON.parse(line)).map(({ name, cid }) => [String(name), String(cid)]))
  }

  cut(): void {
    this.#request.destroy()
  }
}

/** Resolves when the upload has pinned this shard. */
const reaches = (upload: Upload, peer: Peer, shard: string): Promise<void> =>
  within(20_000, [peer], async () => expect(upload.said).toContain(`"${shard}"`))

const cidIn = (upload: Upload, name: string): string =>
  String(JSON.parse(upload.said.split('\n').find((line) => line.includes(`"${name}"`)) ?? '{}').cid)

/** Checks that everything the add reported is pinned, and that garbage collection keeps all `count` chunks. */
async function expectWhole(peer: Peer, reported: ReadonlyMap<string, string>, count: number): Promise<void> {
  const held = await allocations(peer)
  expect([...reported].filter(([, cid]) => !held.has(cid))).toEqual([])
  const shards = [...reported].filter(([name]) => name.startsWith('shard-'))
  expect(shards.length).toBeGreaterThanOrEqual(count)
  await within(20_000, [peer], async () => {
    for (const [, cid] of shards) expect(await peer.ctlOk('status', cid)).toContain('PINNED')
  })
  const response = await fetch(`${peer.restUrl}/ipfs/gc`, { method: 'POST' })
  const collected = await response.text()
  expect(response.ok, collected).toBe(true)
  const chunks = Array.from({ length: count }, (_, n) => cidOf(chunk(n)))
  expect(chunks.filter((cid) => collected.includes(cid))).toEqual([])
}

describe('sharded content that shares shards', () => {
  it('stays complete when another add of the same content, through the same peer, is aborted', async () => {
    await using cluster = await TestCluster.create()
    const peer = await cluster.addPeer()
    await peer.configure({ 'cluster.state_sync_interval': '1s' })
    await cluster.startFixed()
    const [kept, cut] = [new Upload(peer), new Upload(peer)]
    cut.send(0, 7)
    kept.send(0, 5)
    await reaches(cut, peer, 'shard-4')
    await reaches(kept, peer, 'shard-2')
    const last = cidIn(cut, 'shard-4')
    cut.cut()
    // Wait until the aborted add's last shard is unpinned. By then, the cleanup has also examined its other shards.
    await within(20_000, [peer], async () => expect(await allocations(peer)).not.toContain(last))
    kept.send(5, 9)
    await expectWhole(peer, await kept.finish(), 9)
  })
})
