import { listingOf } from '@cluster/exporter'
import { createImporter } from '@cluster/importer'
import type { AddSource, CidText } from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'
import { expect, it } from 'vitest'
import { openFolder } from '../src/add/edit.ts'

const blocks = new Map<CidText, Uint8Array>()
const OPTIONS = { cidVersion: 1, rawLeaves: true, preserveMode: true } as const

async function store(sources: AsyncIterable<AddSource>): Promise<CidText> {
  const put = async (cid: unknown, data: Uint8Array) => void blocks.set(String(cid), data)
  const [root] = await createImporter(OPTIONS)(sources, { put, async emit() {}, link() {} })
  return root?.cid ?? ''
}

const file = (path: string): AddSource => ({ type: 'file', path, content: ReadableStream.from([Buffer.from('x')]) })
const folderOf = (names: readonly string[]) =>
  store(
    ReadableStream.from<AddSource>([
      { type: 'directory', path: 'top/large', mode: 0o750 },
      ...names.map((name) => file(`top/large/${name}`)),
    ]),
  )

/** Returns the new root, and how many entries and blocks the peer has sent. */
async function edit(root: CidText, path: string, isRemoval: boolean) {
  let received = 0
  const get = async (cid: unknown) => blocks.get(String(cid)) ?? expect.unreachable()
  const client: Parameters<typeof openFolder>[0] = {
    async *download(path) {
      received++
      yield await get(path.slice('/ipfs/'.length))
    },
    async *folder(path, options) {
      const tree = { cid: parseCid(path.slice('/ipfs/'.length)), name: '', blocks: [], get }
      for await (const entries of listingOf(tree, { includesSelf: options?.includesSelf }))
        for (const entry of entries) {
          received++
          yield entry
        }
    },
  }
  const folder = await openFolder(client, root, path.split('/'), { isRemoval })
  const cid = await store(folder.sources(isRemoval ? undefined : ReadableStream.from([file('local')])))
  return { cid, received, existing: folder.existing }
}

/** With these long names, 1,110 entries fit into one block. */
const names = (count: number) => Array.from({ length: count }, (_, i) => String(i).padEnd(200, '.'))

it('adds to a large directory without listing it, and gets the CID of a new import', async () => {
  const { cid, received, existing } = await edit(await folderOf(names(1_200)), 'large/new/file', false)
  expect([cid, existing]).toEqual([await folderOf([...names(1_200), 'new/file']), undefined])
  expect(received).toBeLessThan(10)
  expect((await edit(cid, 'large/new', false)).existing).toMatchObject({ name: 'new', isFolder: true })
})

it('makes one block of a directory that a removal has left small enough', async () => {
  const { cid } = await edit(await folderOf(names(1_111)), `large/${names(1_111).at(-1)}`, true)
  expect(cid).toBe(await folderOf(names(1_110)))
})
