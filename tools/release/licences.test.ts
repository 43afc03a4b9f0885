import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { formatNotices, noticesOf, parseNotices } from '../build/notices.ts'
import { packageNotices } from './archive.ts'
import { compiledNoticesOf } from './compiled.ts'
import { packagesOf } from './packages.ts'

const ROOT = join(import.meta.dirname, '../..')

async function packageWith(manifest: object, files: Record<string, string> = {}): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'licences-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const all = { ...files, 'package.json': JSON.stringify({ name: 'new', version: '1.0.0', ...manifest }) }
  for (const [name, text] of Object.entries(all)) await writeFile(join(folder, name), text)
  return folder
}

it.each([
  ['no licence file', {}, 'Copyright Ada'],
  ['a file that only links to its licences', { LICENSE: 'See the web' }, 'See the web'],
])('a package with %s gets the standard texts', async (_, files, own) => {
  const notices = await noticesOf(await packageWith({ license: '(Apache-2.0 OR MIT)', author: { name: 'Ada' } }, files))
  const texts = [own, 'Grant of Patent License', 'Permission is hereby granted']
  expect(notices).toEqual(texts.map((text) => expect.stringContaining(text)))
  expect(parseNotices(formatNotices([...notices, ...notices]))).toEqual(notices.toSorted())
})

it.each([undefined, 'UNLICENSED', 'MIT AND Custom', 'SEE LICENSE IN terms.txt'])(
  'a package with the licence %s and no text fails the build',
  async (license) => {
    await expect(noticesOf(await packageWith({ license }))).rejects.toThrow('new 1.0.0 has no licence file')
  },
)

it.each(['new', 'classic-level'])('an unlisted binary of %s fails the release', async (name) => {
  const folder = await packageWith({ name, license: 'MIT' }, { 'addon.node': '' })
  await expect(compiledNoticesOf(folder)).rejects.toThrow(`list the libraries that ${name}@1.0.0 compiles`)
})

it('the packages in the archive have the licences of their compiled code', async () => {
  const text = formatNotices(await packageNotices(await packagesOf(join(ROOT, 'apps/service'))))
  for (const part of [
    /LevelDB, compiled into .*\n\nCopyright .* LevelDB Authors/,
    /Snappy, compiled into .*\n\nCopyright 2011, Google/,
    /libsodium, compiled into .*\(ISC\)/,
    /The standard text of ISC/,
    /Colin Percival[^#]*Redistributions in binary form/,
  ])
    expect(text).toMatch(part)
})

it("the binaries for other platforms have the version of the workspace's koffi", async () => {
  const read = async (folder: string) => JSON.parse(await readFile(join(ROOT, folder, 'package.json'), 'utf8'))
  const { koffi } = (await read('apps/service')).optionalDependencies
  expect((await read('tools/release/nodes')).dependencies).toMatchObject({
    '@koromix/koffi-linux-arm64': koffi,
    '@koromix/koffi-linux-x64': koffi,
  })
})
