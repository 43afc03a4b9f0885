import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { keyOf } from '@cluster/connector-kit'
import type { GcOptions } from '@cluster/interface'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { parseCid } from '@cluster/runtime/forms'
import { eventually } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createPeer } from '../../src/index.ts'

it('an embedded node takes uploads during a collection, and keeps what an undo restores meanwhile', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'concurrent-gc-'))
  const config = embeddedConfig.parse({
    folder,
    listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'],
    routers: [],
    bootstrap: [],
  })
  const ipfs = new EmbeddedConnector({ config })
  const { cluster, stop } = await createPeer({ ipfs })
  onTestFinished(() => stop().then(() => rm(folder, { recursive: true })))
  const add = async (content: string) => {
    const outputs = await Array.fromAsync(cluster.add({ path: 'file', content }, { chunker: 'size-4' }))
    const cid = outputs.at(-1)?.cid ?? ''
    await eventually(async () =>
      expect(await Array.fromAsync(ipfs.pinLs())).toContainEqual(expect.objectContaining({ cid })),
    )
    return cid
  }
  const [garbage, restored] = [await add('GARBAGE!'), await add('restored content')]
  for (const cid of [garbage, restored]) await cluster.unpin(cid)
  const [operation = '', previewed = ''] = (await cluster.operations()).map((each) => each.operation)

  // The collection stops when it has marked the pins.
  const [marked, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const spare: GcOptions['spare'] = async function* () {
    marked.resolve()
    yield* await resumed.promise.then(() => [])
  }
  const repoGc = ipfs.repoGc.bind(ipfs)
  vi.spyOn(ipfs, 'repoGc').mockImplementation((options) => repoGc({ ...options, spare }))
  const collection = cluster.repoGc()
  await marked.promise
  const uploaded = await add('uploaded meanwhile')

  // The tracker reaches the restored pin only after the sweep.
  const pin = ipfs.pin.bind(ipfs)
  vi.spyOn(ipfs, 'pin').mockImplementation((...args) => collection.then(() => pin(...args)))
  const steps = (await Array.fromAsync(cluster.undo(operation, { checksContent: true }))).flat()
  expect(steps.map(({ cid, content }) => [cid, content])).toEqual([[restored, undefined]])
  await Array.fromAsync(cluster.undo(previewed, { checksContent: true, isDryRun: true }))
  const next = cluster.repoGc()
  resumed.resolve()

  expect([await collection, await next]).toMatchObject([[{ error: '' }], [{ error: '' }]])
  const read = async (cid: string) => text((await cluster.fileAt(`/ipfs/${cid}`)).read())
  expect([await read(restored), await read(uploaded)]).toEqual(['restored content', 'uploaded meanwhile'])
  // The dry run has kept nothing from the first collection.
  expect((await collection)[0]?.keys.map(({ key }) => keyOf(parseCid(key ?? '')))).toContain(keyOf(parseCid(garbage)))
})
