import { execFile } from 'node:child_process'
import { createReadStream } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { type AddInput, createClient, PinType } from '@cluster/rest-api/client'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'

const README = new URL('../../../packages/rest-api/README.md', import.meta.url)
/** What Kubo calls "hello world\n". */
const HELLO = 'QmT78zSuBmuS4z925WZfrqQ1qHaJ56DQaTfyMUF7F8ff5o'

it("the client uploads what ctl would, pins nothing after an invalid entry, and runs its README's example", async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: 'embedded' })
  peer.start()
  await peer.ready()
  const client = createClient({ host: peer.restUrl })
  const rootOf = async (input: AddInput) => (await client.add(input)).at(-1)?.cid
  const pinned = async () => (await Array.fromAsync(client.allocations(PinType.all))).map(({ cid }) => cid).sort()

  const text = 'hello world\n'
  for (const input of [text, Buffer.from(text), new File([text], 'a'), { path: 'a', content: new Blob([text]) }])
    expect(await rootOf(input)).toBe(HELLO)

  const tree = join(cluster.folder, 'tree')
  const large = Buffer.alloc(700_000, 'several blocks')
  for (const folder of ['a/b', 'empty']) await mkdir(join(tree, folder), { recursive: true })
  await writeFile(join(tree, 'a/b/large'), large)
  for (const name of ['a/small', 'top']) await writeFile(join(tree, name), text)
  const root = await rootOf([
    { path: 'tree/a/b/large', content: createReadStream(join(tree, 'a/b/large')) },
    { path: 'tree/top', content: text },
    { path: 'tree/empty' },
    { path: 'tree/a/small', content: new Blob([text]).stream() },
  ])
  expect(large.equals(await buffer(client.cat(`/ipfs/${root}/a/b/large`)))).toBe(true)
  expect(await peer.ctlOk('add', '-r', '-Q', '--no-pin', tree)).toBe(`${root}\n`)

  // The invalid entry comes only after the peer has reported a complete file.
  const reported = Promise.withResolvers<void>()
  async function* broken() {
    yield* [{ content: 'complete' }, { content: 'also complete' }]
    await reported.promise
    yield { path: 'a', contents: text }
  }
  await expect(Array.fromAsync(client.add(broken()), () => reported.resolve())).rejects.toThrow('unknown key')

  await expect(client.upload(tree, { publish: true })).rejects.toThrow(
    'nothing was added, because this peer has no gateway',
  )

  const [, example = ''] = /### Adding entries\s+```ts\n([\s\S]*?)```/.exec(await readFile(README, 'utf8')) ?? []
  const program = `import { createClient, PinType } from '@cluster/rest-api/client'
const client = createClient({ host: '${peer.restUrl}' })
${example}`
  const flags = ['--input-type=module', '--eval', program]
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd: import.meta.dirname })
  const [, site] = /^added (\w+) site$/m.exec(stdout) ?? []
  expect(stdout).toContain(`pinned ${site} example`)
  expect(await peer.ctlOk('cat', `${site}/index.html`)).toBe('<h1>Hello</h1>')
  expect(await pinned()).toEqual([HELLO, root, site].sort())
})
