import { ALL, account, cidsOf, reaches } from '@cluster/account-service/harness'
import {
  type AddOptions,
  type AddSource,
  isIncompleteVersion,
  isPublished,
  type Operations,
  PinKey,
  pinOf,
} from '@cluster/interface'
import { addOptions, cidOf, flat, once } from '@cluster/testkit'
import { pass, until } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const file = (text: string, path = 'file'): AddSource => ({ type: 'file', path, content: once(text) })

async function upload(api: Operations, input: string | AddSource[], more: Partial<AddOptions> = {}) {
  const sources = ReadableStream.from(typeof input === 'string' ? [file(input)] : input)
  const outputs = await Array.fromAsync(api.add(sources, addOptions({ name: 'docs', keep: 3, ...more })))
  const { cid = '', version = '' } = outputs.at(more.shard ? 0 : -1) ?? {}
  return { cid, version }
}

async function start() {
  const { cluster } = await virtualPeer()
  const admin = cluster.viewOf('admin', ALL)
  return {
    cluster,
    admin,
    async save(text: string, more: Partial<AddOptions> = {}) {
      const { cid, version } = await upload(cluster, text, { metadata: { text }, ...more })
      await reaches(admin, version, 'pinned')
      return cid
    },
    /** The texts of the versions, newest first. Incomplete ones end with a question mark. */
    versions: async () =>
      (await admin.requests.list({ name: 'docs' })).requests
        .map((each) => `${each.metadata.text}${isIncompleteVersion(each) ? '?' : ''}`)
        .join(' '),
  }
}

it('an upload becomes a version that inherits its options, and leaves no other pin', async () => {
  const { cluster, admin, save } = await start()
  await save('a', { keep: 2, replicationFactorMin: 1, replicationFactorMax: 1 })
  const kept = [await save('b', { keep: 'inherit' }), await save('c', { keep: 'inherit' })]
  await until(async () => expect(await cidsOf(cluster)).toEqual(kept.sort()))
  expect((await admin.requests.list({})).requests[0]).toMatchObject({ keep: 2, replicationFactorMax: 1 })
})

it('a backup cannot become a site, not even after a rollback', async () => {
  const { cluster, admin, save } = await start()
  await admin.requests.set({ name: 'docs', cid: await save('a', { metadata: { [PinKey.savedFrom]: 'laptop:/docs' } }) })
  await expect(cluster.sites.set({ name: 'docs' })).rejects.toThrow('is a backup')
})

it('an upload that is no backup cannot release the versions of one', async () => {
  const { save, versions } = await start()
  await save('a', { metadata: { text: 'a', [PinKey.savedFrom]: 'laptop:/docs' } })
  await expect(save('other', { keep: 1 })).rejects.toThrow('is the backup of laptop:/docs')
  expect(await versions()).toBe('a')
})

it('a version can be published by its CID', async () => {
  const { admin, save } = await start()
  await save('a', { metadata: { [PinKey.published]: 'true' } })
  expect((await admin.requests.list({})).requests.map(isPublished)).toEqual([true])
})

it.each<[Partial<AddOptions>, string]>([
  [{ name: '' }, 'needs a name'],
  [{ noPin: true }, 'cannot be combined'],
  [{ shard: true }, 'cannot be combined'],
  [{ keep: 0 }, 'from 1 to 100'],
  [{ keep: undefined, isIncomplete: true }, 'need keep'],
  [{ ifCurrent: 'bafkqaaa' }, 'no longer stands for'],
  [{ name: 'blog' }, 'is a website'],
])('%o is refused before the content is read', async (options, why) => {
  const { cluster } = await start()
  await cluster.sites.set({ name: 'blog' })
  const content = { [Symbol.asyncIterator]: () => expect.unreachable() }
  await expect(upload(cluster, [{ type: 'file', path: 'a', content }], options)).rejects.toThrow(why)
})

it.each<[string, AddSource[], Partial<AddOptions>]>([
  ['an empty file', [file('')], {}],
  ['a folder of empty files', [file('', 'd/e/a')], { cidVersion: 1, rawLeaves: true }],
  ['an upload with two roots', [file('a', 'a'), file('b', 'b')], {}],
])('%s displaces no version', async (_, sources, options) => {
  const { cluster, save, versions } = await start()
  await save('a')
  await expect(upload(cluster, sources, { ...options, keep: 1, isConfirmed: true })).rejects.toMatchObject({
    code: 'VERSION_REFUSED',
  })
  expect(await versions()).toBe('a')
})

it('an account needs the scope unpin, and may use the room of the displaced version', async () => {
  const { cluster } = await start()
  const alice = await account(cluster, 'alice', { pins: 1, bytes: 20_000 })
  await expect(upload(cluster.viewOf('alice', ['add', 'pin']), 'a')).rejects.toMatchObject({ code: 'SCOPE_MISSING' })
  await reaches(alice, (await upload(alice, 'a'.repeat(15_000), { keep: 1 })).version, 'pinned')
  await expect(upload(alice, 'b'.repeat(16_000), { keep: 2 })).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED' })
  await reaches(alice, (await upload(alice, 'b'.repeat(16_000), { keep: 1 })).version, 'pinned')
})

describe('incomplete versions', () => {
  it.each([
    [1, 'a b? c? d?', 'd? a'],
    [1, 'a b? c', 'c'],
    [3, 'a b c d? e? f? g?', 'g? f? e? c b a'],
    [3, 'a b? c? c? b?', 'b? c? a'],
    [2, 'a a? b? c?', 'c? b? a'],
    [2, 'a b? b c?', 'c? b a'],
    [2, 'a? b? c?', 'c? b?'],
  ])('with keep %i, the uploads %s leave %s', async (keep, uploads, left) => {
    const { cluster, save, versions } = await start()
    for (const word of uploads.split(' ')) await save(word.charAt(0), { keep, isIncomplete: word.endsWith('?') })
    expect(await versions()).toBe(left)
    await until(async () => expect(await cidsOf(cluster)).toHaveLength(left.split(' ').length))
  })

  it('stay incomplete after a rollback', async () => {
    const { admin, save, versions } = await start()
    await save('a')
    await admin.requests.set({ name: 'docs', cid: await save('b', { isIncomplete: true }), metadata: { text: 'b' } })
    await save('c', { keep: 2, isIncomplete: true })
    expect(await versions()).toBe('c? b? a')
  })

  it('follow a lower keep', async () => {
    const { save, versions } = await start()
    for (const text of 'abcd') await save(text, { keep: 5, isIncomplete: text !== 'a' })
    await save('e', { keep: 2, isIncomplete: true, isConfirmed: true })
    expect(await versions()).toBe('e? d? a')
  })

  it('keep the complete one if they race', async () => {
    const { cluster, admin, save, versions } = await start()
    await save('a')
    await Promise.all(
      [...'bcd'].map((text) => upload(cluster, text, { keep: 2, isIncomplete: true, metadata: { text } })),
    )
    await until(async () => expect((await admin.requests.account()).usage).toMatchObject({ pins: 3, pinned: 3 }))
    expect(await versions()).toMatch(/^.\? .\? a$/)
  })

  it('stay incomplete when they are edited', async () => {
    const { save, versions } = await start()
    await save('a')
    await save('c', { keep: 2, ifCurrent: await save('b', { isIncomplete: true }) })
    expect(await versions()).toBe('c? b? a')
  })
})

it.each([3, undefined])('of two concurrent edits of a pin with keep %s, one is refused', async (keep) => {
  const { cluster } = await start()
  const { cid: ifCurrent } = await upload(cluster, 'a', { keep })
  const edit = (text: string) =>
    upload(cluster, text, { ifCurrent }).then(
      () => 'done',
      ({ code }) => code,
    )
  expect((await Promise.all([edit('b'), edit('c')])).sort()).toEqual(['NAME_CHANGED', 'done'])
})

describe('a name', () => {
  const PLAIN = { keep: undefined }

  it('stands for the last of the uploads in one second', async () => {
    const { cluster } = await start()
    const uploads = [
      ['a', PLAIN],
      ['b', PLAIN],
      ['a', PLAIN],
      ['c', {}],
      ['d', PLAIN],
      ['c', {}],
      ['e', { ...PLAIN, shard: true }],
    ] as const
    for (const [text, options] of uploads) {
      const { cid } = await upload(cluster, text, options)
      expect(await cluster.resolveName('docs'), text).toMatchObject({ cid })
    }
  })

  it('is not guessed after a pin by CID in the same second', async () => {
    const { cluster } = await start()
    for (const text of 'ab') await upload(cluster, text, PLAIN)
    await cluster.pin(pinOf(cidOf('c'), { name: 'docs' }))
    await expect(cluster.resolveName('docs')).rejects.toMatchObject({ code: 'NAME_AMBIGUOUS' })
  })

  it('returns to an unchanged backup from a plain pin, which stays', async () => {
    const { cluster, save } = await start()
    await save('a', { keep: 1 })
    await pass(2_000)
    const plain = await upload(cluster, 'other', PLAIN)
    await pass(2_000)
    const cid = await save('a', { keep: 1 })
    expect(await cluster.resolveName('docs')).toMatchObject({ cid, hasVersions: true })
    const next = await save('b', { keep: 1 })
    await until(async () => expect(await cidsOf(cluster)).toEqual([plain.cid, next].sort()))
  })

  it('stays with a backup when a pin by CID gets it too', async () => {
    const { cluster, save } = await start()
    const cid = await save('a', { metadata: { [PinKey.savedFrom]: 'laptop:/docs' } })
    await pass(2_000)
    await cluster.pin(pinOf(cidOf('other'), { name: 'docs' }))
    expect(await cluster.resolveName('docs')).toMatchObject({ cid })
  })

  it('starts a path, within the account of the caller', async () => {
    const { cluster } = await start()
    const alice = await account(cluster, 'alice')
    await upload(cluster, [file('text', 'd/sub/admins')], { name: 'my/docs' })
    await expect(alice.fileAt?.('/name/my/docs/sub/admins')).rejects.toMatchObject({ code: 'NAME_NOT_FOUND' })
    await upload(alice, [file('text', 'd/sub/alices')], { name: 'my/docs' })
    expect(await flat(cluster.entriesAt('/name/my/docs/sub'))).toMatchObject([{ name: 'admins' }])
    expect(await flat(alice.entriesAt?.('/name/my/docs/sub'))).toMatchObject([{ name: 'alices' }])
  })
})
