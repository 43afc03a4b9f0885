import { createReadStream } from 'node:fs'
import { mkdir, rm, utimes, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { GetObjectCommand, PutObjectCommand, type S3, S3ServiceException } from '@aws-sdk/client-s3'
import { Upload } from '@aws-sdk/lib-storage'
import { getSignedUrl } from '@aws-sdk/s3-request-presigner'
import { checkBytes } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { leaderOf, within } from '../src/checks.ts'
import { noise } from '../src/noise.ts'
import type { Peer } from '../src/peer.ts'
import { bytesOf, cidOfObject, needsPrograms, sdkFor, withClients } from '../src/s3-clients.ts'
import { asAdmin, type S3Cluster, startS3Cluster } from '../src/s3-cluster.ts'

// The tests share three embedded peers with default settings, and run in order. The failover leaves one peer off.
const MIB = 2 ** 20
const Bucket = 'bucket'
let cluster: S3Cluster

const running = (): Peer[] => cluster.peers.filter((peer) => peer.running)

/** The running peers take turns. */
function peerAt(turn: number): Peer {
  const peer = running()[turn % running().length]
  if (peer === undefined) throw new Error('no peer is running')
  return peer
}

const through = (turn: number): S3 => sdkFor(cluster.endpointOf(peerAt(turn)))
const everyPeer = (): S3[] => running().map((_, turn) => through(turn))
const run = (...commands: string[]) => withClients(cluster.folder, cluster.endpointOf(peerAt(0)), ...commands)

async function write(path: string, content: string | Buffer): Promise<string> {
  const file = join(cluster.folder, path)
  await mkdir(dirname(file), { recursive: true })
  await writeFile(file, content)
  return file
}

async function keysIn(s3: S3, Bucket: string, Prefix?: string): Promise<(string | undefined)[]> {
  const { Contents = [] } = await s3.listObjectsV2({ Bucket, Prefix })
  return Contents.map(({ Key }) => Key)
}

/** Every running peer returns the content, under the CID that `add` gives it. */
async function expectStored(Key: string, content: Buffer): Promise<void> {
  const file = await write('added', content)
  const cid = await asAdmin(peerAt(0), 'add', '-Q', '--only-hash', '--cid-version', '1', file)
  for (const s3 of everyPeer()) {
    await checkBytes(Key, [content], [await bytesOf(s3, Bucket, Key)])
    expect(await cidOfObject(s3, Bucket, Key), Key).toBe(cid)
  }
}

/** `unknown` means that the write may or may not have happened. */
type Verdict = 'won' | 'lost' | 'unknown'

const WRITERS = Array.from({ length: 9 }, (_, n) => n)

function claim(writer: number, Key: string): Promise<Verdict> {
  const written = through(writer).putObject({ Bucket, Key, Body: `${writer} has ${Key}`, IfNoneMatch: '*' })
  return written.then(
    () => 'won',
    (err) => {
      if (err.name === 'PreconditionFailed') return 'lost'
      if (err instanceof S3ServiceException ? err.$metadata.httpStatusCode === 503 : /^E[A-Z]+$/.test(err.code))
        return 'unknown'
      throw err
    },
  )
}

/** The writer whose object all running peers return. */
async function holderOf(Key: string): Promise<number> {
  const texts = await Promise.all(everyPeer().map(async (s3) => `${await bytesOf(s3, Bucket, Key)}`))
  const holder = Number.parseInt(texts[0] ?? '', 10)
  expect(texts).toEqual(texts.map(() => `${holder} has ${Key}`))
  return holder
}

beforeAll(async () => {
  cluster = await startS3Cluster()
  await through(0).createBucket({ Bucket })
})
afterAll(() => cluster[Symbol.asyncDispose]())

describe('with three peers', () => {
  it('an acknowledged write, overwrite or delete is visible at once on every peer', async () => {
    const Key = 'visible'
    for (let turn = 0; turn < 12; turn++) {
      const Body = turn % 4 === 3 ? undefined : `version ${turn}`
      if (Body === undefined) await through(turn).deleteObject({ Bucket, Key })
      else await through(turn).putObject({ Bucket, Key, Body })
      const look = async (s3: S3) => {
        const read = bytesOf(s3, Bucket, Key).then(String, (err) => err.name)
        const seen = await Promise.all([read, keysIn(s3, Bucket, Key)])
        expect(seen, `turn ${turn}`).toEqual(Body === undefined ? ['NoSuchKey', []] : [Body, [Key]])
      }
      await Promise.all(everyPeer().map(look))
    }
  })

  it('exactly one of many concurrent conditional writes wins', async () => {
    for (const key of ['lock/a', 'lock/b', 'lock/c']) {
      const verdicts = await Promise.all(WRITERS.map((writer) => claim(writer, key)))
      const holder = await holderOf(key)
      expect(verdicts).toEqual(WRITERS.map((writer) => (writer === holder ? 'won' : 'lost')))
    }
  })

  it('a multipart upload uses every peer, and survives a crash of them all', async () => {
    const next = noise('parts')
    const parts = [next(5 * MIB), next(5 * MIB), next(1_000)]
    const { UploadId } = await through(0).createMultipartUpload({ Bucket, Key: 'parts' })
    const upload = { Bucket, Key: 'parts', UploadId }
    const send = async (PartNumber: number) => {
      const Body = parts[PartNumber - 1] ?? ''
      const { ETag } = await through(PartNumber).uploadPart({ ...upload, PartNumber, Body })
      return { PartNumber, ETag }
    }
    const [first, third] = [await send(1), await send(3)]

    await Promise.all(cluster.peers.map((peer) => peer.kill()))
    for (const peer of cluster.peers) peer.start()
    await Promise.all(cluster.peers.map((peer) => peer.ready()))

    expect((await through(2).listParts(upload)).Parts).toMatchObject([first, third])
    await through(1).completeMultipartUpload({ ...upload, MultipartUpload: { Parts: [first, await send(2), third] } })
    await expectStored('parts', Buffer.concat(parts))
    expect((await through(0).listMultipartUploads({ Bucket })).Uploads).toBeUndefined()
  })

  it('no second conditional write wins when the leader is killed among them', async () => {
    const leader = await leaderOf(cluster.peers)
    const keys = Array.from({ length: 8 }, (_, n) => `failover/${n}`)
    let killed: Promise<void> | undefined
    const race = (key: string) => Promise.all(WRITERS.map((writer) => contend(writer, key)))
    /** The first races may all be decided in one batch, so one more starts as the leader dies. */
    const killLeader = () => {
      keys.push('failover/last')
      started.push(race('failover/last'))
      return leader.kill()
    }
    /** A writer tries again until it has a verdict. If it is in doubt, it may then lose to its own object. */
    const contend = async (writer: number, key: string): Promise<{ verdict: Verdict; wasInDoubt: boolean }> => {
      let verdict = await claim(writer, key)
      if (verdict === 'won') killed ??= killLeader()
      if (verdict !== 'unknown') return { verdict, wasInDoubt: false }
      await killed
      await within(60_000, running(), async () => {
        verdict = await claim(writer, key)
        expect(verdict).not.toBe('unknown')
      })
      return { verdict, wasInDoubt: true }
    }
    const started = keys.map(race)
    await Promise.all(started)
    // By now, the list has the last race too.
    const races = await Promise.all(started)
    await killed

    expect(races.flat(), 'the kill has interrupted a write').toContainEqual(
      expect.objectContaining({ wasInDoubt: true }),
    )
    for (const [n, key] of keys.entries()) {
      const holder = await holderOf(key)
      for (const [writer, { verdict, wasInDoubt }] of races[n]?.entries() ?? []) {
        if (writer !== holder) expect(verdict, `${key}, writer ${writer}`).toBe('lost')
        else if (!wasInDoubt) expect(verdict, `${key}, its holder`).toBe('won')
      }
    }
  })
})

describe('with one of three peers off', () => {
  beforeAll(async () => {
    // This holds already, unless a filter has left out the failover.
    if (running().length === 3) await peerAt(2).stop()
  })

  it('the AWS SDK puts buffers, streams and parts', async () => {
    const next = noise('sdk')
    const [buffer, stream, large] = [next(10_000), next(3 * MIB + 1), next(11 * MIB + 1)]
    const headers = { ContentType: 'image/png', Metadata: { camera: 'front' } }
    await through(0).putObject({ Bucket, Key: 'buffer', Body: buffer, ...headers })
    await through(1).putObject({ Bucket, Key: 'stream', Body: createReadStream(await write('stream', stream)) })
    const params = { Bucket, Key: 'large', Body: createReadStream(await write('large', large)) }
    expect((await new Upload({ client: through(0), params }).done()).ETag).toMatch(/-3"$/)

    for (const [key, content] of Object.entries({ buffer, stream, large })) await expectStored(key, content)
    expect(await through(1).headObject({ Bucket, Key: 'buffer' })).toMatchObject(headers)
  })

  it("the AWS SDK's presigned URLs put and get an object, and no other", async () => {
    const object = { Bucket, Key: 'presigned +/é' }
    const body = noise('presigned')(300_000)
    const put = await fetch(await getSignedUrl(through(0), new PutObjectCommand(object)), { method: 'PUT', body })
    expect([put.status, await put.text()]).toEqual([200, ''])
    const url = await getSignedUrl(through(1), new GetObjectCommand(object))
    await checkBytes(url, [body], [await (await fetch(url)).bytes()])
    await expectStored(object.Key, body)
    expect((await fetch(url.replace(/presigned[^?]*/, 'buffer'))).status).toBe(403)
  })

  it('restic backs up, prunes, checks all data and restores it', needsPrograms('restic'), async () => {
    const next = noise('restic')
    await write('home/kept', next(3 * MIB))
    await write('home/dropped', next(3 * MIB))
    await run('restic init', 'cd home', 'restic backup .')
    await rm(join(cluster.folder, 'home/dropped'))
    await write('home/notes/new', next(1_000))
    await run('cd home', 'restic backup .', 'restic forget --keep-last 1 --prune')

    const { Contents = [] } = await through(1).listObjectsV2({ Bucket: 'restic' })
    expect(Contents.reduce((sum, { Size = 0 }) => sum + Size, 0)).toBeLessThan(4 * MIB)
    const otherPeer = cluster.endpointOf(peerAt(1))
    const commands = ['restic check --read-data', 'restic --no-cache restore latest --target restored']
    const output = await withClients(cluster.folder, otherPeer, ...commands, 'diff -r home restored')
    expect(output).toContain('no errors were found')
  })

  it('rclone syncs a tree with odd names, checks it, and follows its changes', needsPrograms('rclone'), async () => {
    const names = [
      ...['two  spaces', ' leading', 'trailing ', 'dot.', 'folder. /file', 'a+b', '100%', 'a%20b', 'a%2Fb', 'why?x=1'],
      ...['#hash', 'new\nline', 'tab\t', `<a b="c">&amp;'`, 'back\\slash', '~*(;,:@$!)', '日本語/😀'],
      // rclone takes both forms for one name if they share a folder.
      `nfc/${'café'.normalize('NFC')}`,
      `nfd/${'café'.normalize('NFD')}`,
      ['a', 'b', 'c'].map((letter) => letter.repeat(255)).join('/'),
    ]
    for (const name of names) await write(`tree/${name}`, name)
    await write('tree/empty', '')
    await write('tree/parts', noise('rclone')(6 * MIB))
    const sync = ['rclone sync --s3-upload-cutoff 5M tree cluster:tree', 'rclone check --download tree cluster:tree']
    const expectKeys = async (keys: readonly string[]) =>
      expect((await keysIn(through(1), 'tree')).sort()).toEqual([...keys, 'empty', 'parts'].sort())
    await run(...sync)
    await expectKeys(names)

    await rm(join(cluster.folder, 'tree/new\nline'))
    await write('tree/a+b', 'changed')
    // rclone stores a new time by copying the object onto itself.
    await utimes(join(cluster.folder, 'tree/a%20b'), 1e9, 1e9)
    await run(
      ...sync,
      'rclone copy cluster:tree copy',
      'diff -r tree copy',
      'test $(stat -c %Y copy/a%20b) = 1000000000',
    )
    await expectKeys(names.filter((name) => name !== 'new\nline'))
  })
})
