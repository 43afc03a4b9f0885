/** What the user stores with a release. */

import { createHash } from 'node:crypto'
import { rmSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { eventually } from '@cluster/testkit'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { createIPNSRecord, marshalIPNSRecord } from 'ipns'
import { base36 } from 'multiformats/bases/base36'
import { keyIn } from '../src/s3-cluster.ts'
import type { NameRouter } from './name-router.ts'
import { DOMAIN, type Login, partsOf } from './recording.ts'
import { ADD, BUCKET_OWNERS, HOME, LOGINS, type User } from './user.ts'

const CENTURY_MS = 100 * 365 * 86_400_000
const noise = (seed: string): Buffer => createHash('shake256', { outputLength: 2_500 }).update(seed).digest()

export async function storePins(user: User): Promise<void> {
  const photos = { 'beach.jpg': noise('beach'), 'trip/notes ü.txt': 'day one\n', empty: '' }
  await user.upload('admin', `${ADD} --chunker size-1024 --name photos --metadata year=2026`, 'photos', photos)
  const options = '--cid-version 1 --replication-min 1 --replication-max 2 --expire-in 720h'
  await user.upload('admin', `${ADD} ${options} --name report`, 'report', { 'q1.csv': 'a,b\n1,2\n' })
  const renamed = await user.upload('admin', `${ADD} --name draft`, 'draft', { text: 'renamed later\n' })
  await user.run('admin', `pin add --wait --name final --metadata state=done ${renamed}`)
  await user.run('admin', 'pin add --wait --mode direct --name direct bafkqabtenfzgky3u')
}

export async function removePin(user: User, as: Login): Promise<void> {
  const root = await user.upload(as, `${ADD} --name mistake`, `${as}-mistake`, { text: `removed by ${as}\n` })
  await user.noteReversal(as, 'undo mistake', [{ as, ctl: 'ls mistake' }])
  await user.run(as, `pin rm ${as === 'admin' ? root : 'mistake'}`)
  user.notes.removed.push(root)
}

export async function storeLinks(user: User, as: Login): Promise<void> {
  const publish = async (name: string, flags = '') => {
    user.write('.', { [name]: `${name} of ${as}\n` })
    const url = await user.run(as, `publish ${flags}${name}`)
    user.questions.push({ url })
    return url
  }
  user.notes.pages[await publish('flyer.txt')] = `flyer.txt of ${as}\n`
  user.notes.expiring.push(await publish('letter.txt', '--expire-in 24h '))
  await user.run(as, `sites rm ${await publish('stopped.txt')}`)
  user.questions.push({ as, route: '/shares' }, { as, ctl: 'sites ls --all' })
}

// The rest needs raft.

export async function storeAccounts(user: User): Promise<void> {
  await user.run('admin', 'accounts create --max-pins 200 --max-bytes 100MB tenant')
  await user.run('admin', 'accounts create former')
  await user.run('admin', 'accounts suspend former')
  await user.run('admin', 'accounts create studio')
  for (const as of BUCKET_OWNERS) {
    user.notes.tokens[as] = await user.run('admin', `tokens create --label laptop --expire-in 720h ${as}`)
    user.notes.s3Keys[as] = keyIn(await user.run('admin', `tokens create --s3 --label restic ${as}`))
  }
  await user.run('admin', 'tokens create --s3 --scopes read --expire-in 720h tenant')
  for (const as of LOGINS) await user.upload(as, `${ADD} --name upload --metadata by=${as}`, as, { text: `of ${as}\n` })
  const routes = ['/account', '/allocations', '/requests', '/history', '/tokens']
  user.questions.push(...routes.map((route) => ({ as: 'tenant' as const, route })))
}

/** The days before the recording on which each backup is saved. */
const NIGHTS = [3, 2, 1, 0, 0]
/** Only the first night has the flags. `kept` lists the nights that stay, and `keptNext` those after one more `save`. */
const BACKUPS = [
  { name: 'docs', flags: '--every 1d ', kept: [4, 3, 2, 1, 0], keptNext: [4, 3, 2, 1, 0] },
  { name: 'mail', flags: '--keep 2,3d --every 1d ', kept: [4, 3, 2, 1], keptNext: [4, 2, 1] },
  { name: 'code', flags: '--keep 3 --replication 1 ', kept: [4, 3, 2], keptNext: [4, 3] },
]

export async function storeBackups(user: User, goToDay: (daysAgo: number) => Promise<void>): Promise<void> {
  const backups = LOGINS.flatMap((as) => BACKUPS.map((backup) => ({ ...backup, as, roots: [] as string[] })))
  for (const [night, daysAgo] of NIGHTS.entries()) {
    await goToDay(daysAgo)
    for (const { as, name, flags, roots } of backups) {
      const files = { '.same': `${name} of ${as}\n`, 'sub/log': `night ${night}\n` }
      roots.push(await user.upload(as, `save ${night === 0 ? flags : ''}--name ${name}`, `${as}/${name}`, files))
    }
  }
  for (const { as, name, flags, kept, keptNext, roots } of backups) {
    user.forget(roots.filter((_, night) => !kept.includes(night)))
    const [source, isDaily] = [`${hostname()}:${join(HOME, as, name)}`, flags.includes('--every')]
    user.notes.backups.push({ as, name, source, isDaily, keptAfterNext: keptNext.map((night) => roots[night] ?? '') })
    user.questions.push({ as, ctl: `pin versions ${name}` }, { as, route: `/names/${name}` })
  }
  for (const as of LOGINS) {
    user.questions.push({ as, ctl: 'find docs log' }, { as, route: '/folder/name/docs?recursive=true' })
    await storeOddBackups(user, as)
  }
}

async function storeOddBackups(user: User, as: Login): Promise<void> {
  // This one is edited, and then loses most of its bytes, which makes its last version incomplete.
  await user.upload(as, 'save', `${as}/music`, { song: noise(as), list: 'song\n' })
  user.write('.', { cover: 'added later\n' })
  await user.run(as, 'files add --wait cover music/')
  rmSync(join(HOME, as, 'music/song'))
  await user.upload(as, 'save', `${as}/music`, { list: 'none\n' }, 6)
  user.questions.push({ as, ctl: 'pin versions music' })

  for (const night of [1, 2]) {
    const files = { log: `night ${night} of ${as}\n` }
    user.notes.removed.push(await user.upload(as, 'save --keep 2,4w --every 7d', `${as}/old`, files))
  }
  await user.noteReversal(as, 'undo old', [{ as, ctl: 'pin versions old' }])
  await user.run(as, 'pin rm --yes old')
}

export async function storeSites(user: User, as: Login): Promise<void> {
  const [name, domain] = as === 'admin' ? ['blog', 'www.example.org'] : ['shop', 'shop.example.org']
  const home = `http://${as === 'admin' ? name : `${name}.${as}`}.${DOMAIN}/`
  const edition = (number: number) => ({
    'index.html': `<h1>edition ${number} of ${name}</h1>\n`,
    'files/leak.txt': `leak of ${name}\n`,
    _redirects: '/old /index.html 301\n',
    _headers: '/*\n  X-Frame-Options: DENY\n',
  })
  const roots = [await user.upload(as, `publish --name ${name} --keep 2`, name, edition(1))]
  if (as === 'tenant')
    for (const host of [domain, 'unused.example.org']) await user.run('admin', `sites grant ${host} ${as}`)
  await user.run(as, `sites add --domain ${domain} --listing ${name}`)
  const homes = [home, `http://${domain}/`]
  await user.upload(as, `publish --name ${name}`, name, edition(2))
  await user.noteReversal(
    as,
    `sites rollback ${name}`,
    homes.map((url) => ({ url })),
  )
  await user.upload(as, `publish --name ${name}`, name, edition(3))
  user.forget(roots)
  await user.run('admin', `denylist add --reason notice-17 ${home}files/leak.txt`)
  for (const url of homes) {
    user.notes.pages[url] = edition(3)['index.html']
    user.notes.blocked.push(`${url}files/leak.txt`)
    user.questions.push(...['', 'old', 'files/'].map((path) => ({ url: url + path })))
  }

  await user.upload(as, 'publish --name closed', 'closed', { 'index.html': `closed by ${as}\n` })
  const closed = home.replace(name, 'closed')
  await user.run(as, `sites rm ${closed}`)
  user.questions.push({ url: closed }, { as, route: '/sites' }, { as, ctl: `pin versions ${name}` })
}

export async function storeFollowedName(user: User, router: NameRouter): Promise<void> {
  const secret = await generateKeyPair('Ed25519')
  const key = secret.publicKey.toCID().toString(base36)
  const sign = async (root: string, sequence: bigint) =>
    Buffer.from(marshalIPNSRecord(await createIPNSRecord(secret, `/ipfs/${root}`, sequence, CENTURY_MS))).toString(
      'base64',
    )
  const edition = (number: number) => user.upload('admin', 'add -r -Q --no-pin', 'mirror', { text: `${number}\n` })
  const [first, second] = [await edition(1), await edition(2)]
  const olderRecord = await sign(first, 1n)
  router.records.set(key, olderRecord)
  await user.run('admin', `pin set --follow --keep 2 --wait --metadata from=upstream mirror /ipns/${key}`)
  router.records.set(key, await sign(second, 2n))
  await eventually(async () => (await user.run('admin', 'pin get mirror')) === second, { timeoutMs: 30_000 })
  // An inline CID needs no provider.
  const third = 'bafkqablunbuxeza'
  const newerRecord = await sign(third, 3n)
  user.notes.followed.push({ name: 'mirror', key, olderRecord, newerRecord, nextVersions: [third, second] })
  user.questions.push({ as: 'admin', ctl: 'pin versions mirror' })
}

const HEADERS = {
  ContentType: 'image/jpeg',
  ContentDisposition: 'attachment; filename="beach.jpg"',
  ContentEncoding: 'identity',
  ContentLanguage: 'de',
  CacheControl: 'max-age=60',
  Metadata: { camera: 'pocket', 'taken-at': '2026-08-01' },
}

export async function storeBuckets(user: User, as: Login): Promise<void> {
  const [s3, Bucket] = [user.client.s3(as), 'photos']
  const read = (Key: string, more = {}) => ({ as, s3: 'getObject', input: { Bucket, Key, ...more } })
  const put = (Key: string, Body: string | Buffer, more = {}) => s3.putObject({ Bucket, Key, Body, ...more })
  for (const name of [Bucket, 'empty', 'deleted']) await s3.createBucket({ Bucket: name })
  await s3.deleteBucket({ Bucket: 'deleted' })
  await put('2026/beach.jpg', noise(`beach of ${as}`), { ...HEADERS, Expires: new Date('2030-01-01') })
  await put('2026/trip//notes ü+.txt', `notes of ${as}\n`, { ChecksumAlgorithm: 'SHA256' })
  await put('2027/', '')
  // Both accounts, and two keys of each, share this content.
  await put('shared', 'the same bytes\n')
  const replaced = { MetadataDirective: 'REPLACE', Metadata: { copied: 'yes' } } as const
  await s3.copyObject({ Bucket, Key: 'copy', CopySource: `${Bucket}/shared`, ...replaced })
  for (const Key of ['overwritten', 'deleted']) {
    await put(Key, `the first ${Key} of ${as}\n`, { ContentType: 'text/plain', Metadata: { edition: '1' } })
    await user.noteReversal(as, `undo s3://${Bucket}/${Key}`, [read(Key)])
  }
  await put('overwritten', `the second of ${as}\n`, { Metadata: { edition: '2' } })
  await s3.deleteObject({ Bucket, Key: 'deleted' })
  await storeMultipart(user, as, Bucket)
  const link = await user.run(as, `publish s3://${Bucket}/overwritten`)
  user.notes.pages[link] = `the second of ${as}\n`

  const { Contents = [] } = await s3.listObjectsV2({ Bucket })
  user.questions.push(
    ...[...Contents.map(({ Key = '' }) => Key), 'deleted', 'unfinished'].map((Key) => read(Key)),
    read('film', { PartNumber: 2 }),
    { as, s3: 'listBuckets', input: {} },
    ...[{ Bucket }, { Bucket, Prefix: '2026/', Delimiter: '/' }, { Bucket: 'empty' }, { Bucket: 'deleted' }].map(
      (input) => ({ as, s3: 'listObjectsV2', input }),
    ),
    { as, s3: 'listObjectVersions', input: { Bucket } },
    { as, s3: 'listMultipartUploads', input: { Bucket } },
    ...['film', '2026/trip//notes ü+.txt'].map((Key) => ({
      as,
      s3: 'getObjectAttributes',
      input: { Bucket, Key, ObjectAttributes: ['ETag', 'Checksum', 'ObjectParts', 'ObjectSize'] },
    })),
    { as, route: '/buckets' },
    { as: 'admin', account: as, route: `/buckets/${Bucket}/objects` },
    { as, ctl: `ls s3://${Bucket}/2026/` },
    { url: link },
  )
}

async function storeMultipart(user: User, as: Login, Bucket: string): Promise<void> {
  const [s3, [first, , third]] = [user.client.s3(as), partsOf(as)]
  const headers = { ContentType: 'video/mp4', Metadata: { by: as } }
  const start = async (Key: string, lastPart: number) => {
    const { UploadId = '' } = await s3.createMultipartUpload({ Bucket, Key, ...headers })
    const object = { Bucket, Key, UploadId }
    const send = async (PartNumber: number, Body: Buffer) =>
      (await s3.uploadPart({ ...object, PartNumber, Body })).ETag ?? ''
    return { object, etags: [await send(1, first), await send(lastPart, third)] as const }
  }
  const film = await start('film', 2)
  const Parts = film.etags.map((ETag, index) => ({ ETag, PartNumber: index + 1 }))
  await s3.completeMultipartUpload({ ...film.object, MultipartUpload: { Parts } })
  const unfinished = await start('unfinished', 3)
  user.notes.uploads.push({ as, headers, ...unfinished })
  user.questions.push({ as, s3: 'listParts', input: unfinished.object })
}
