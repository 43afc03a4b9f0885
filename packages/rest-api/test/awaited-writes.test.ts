import { expect, it } from 'vitest'
import { createClient as createBrowserClient } from '../src/client/browser.ts'
import { createClient, type RestClient, type Transport } from '../src/client/index.ts'

const CID = 'bafkqaaa'
const EMPTY = () => ReadableStream.from<Uint8Array>([])

/** A client whose peer answers every request with these lines. */
function answering(...lines: readonly object[]) {
  const sent: string[] = []
  const transport: Transport = async ({ method, path }) => {
    sent.push(`${method} ${path.split('?')[0]}`)
    const body = ReadableStream.from(lines.map((line) => Buffer.from(`${JSON.stringify(line)}\n`)))
    return {
      status: 200,
      header: (name) => ({ 'content-type': 'application/x-ndjson' })[name],
      body,
      trailer: () => [],
    }
  }
  return { client: createClient({ transport }), transport, sent }
}

const WRITES: Record<string, (client: RestClient) => PromiseLike<unknown>> = {
  'POST /add': (client) => client.addCar(EMPTY()),
  'POST /pins/recover': (client) => client.recoverAll(),
  'POST /verify': (client) => client.verify(),
  'POST /peers/a/remove': (client) => client.peerRemoval('a'),
  'POST /peers/a/drain': (client) => client.peerDrain('a'),
  'POST /rebalance': (client) => client.rebalance(),
  'POST /gc': (client) => client.repoGcWithProgress(),
  'POST /restore': (client) => client.restore(EMPTY()),
  'POST /history/a/undo': (client) => client.undo('a'),
  'POST /bulk/edit': (client) => client.editPins({ cids: [CID] }, { name: 'a' }),
}

it.each(Object.entries(WRITES))('an awaited call sends %s, once', async (line, write) => {
  const { client, sent } = answering()
  const call = write(client)
  expect([await call, await call]).toEqual([[], []])
  expect(sent).toEqual([line])
})

it('an awaited call throws if one of its results has failed, which an iteration yields', async () => {
  const { client } = answering({ cid: CID, change: 'keep' }, { cid: CID, change: 'keep', error: 'it is full' })
  const edit = () => client.editPins({ cids: [CID] }, { name: 'a' })
  await expect(async () => await edit()).rejects.toThrow(
    '1 of 2 results of editPins failed, the first with: it is full',
  )
  expect(await Array.fromAsync(edit())).toHaveLength(2)
})

it('an awaitable call has catch and finally, which share its one request', async () => {
  const { client, sent } = answering({ cid: CID, change: 'keep', error: 'it is full' })
  const call = client.editPins({ cids: [CID] }, { name: 'a' })
  expect(await call.catch(String)).toContain('it is full')
  await expect(call.finally(() => sent.push('ended'))).rejects.toThrow('it is full')
  expect(sent).toEqual(['POST /bulk/edit', 'ended'])
})

it('a Date as expireAt is refused with the fix', async () => {
  const { client } = answering()
  // The cast stands for a JavaScript program.
  const options = { expireAt: new Date() as never }
  for (const call of [
    async () => await client.upload(new Uint8Array(1), options),
    async () => await client.pin(CID, options),
    async () => await client.editPins({ cids: [CID] }, options),
  ])
    await expect(call).rejects.toThrow(/^expireAt is .* pass BigInt\(date.getTime/)
})

it('a stream that only reads is not consumed by being awaited', async () => {
  const { client, sent } = answering()
  await Promise.resolve(client.peers())
  expect(sent).toEqual([])
})

it.each([
  ['a single copy', { single_copy: 'only one copy is confirmed' }, `${CID}: only one copy is confirmed`],
  ['a peer that ignores publish', {}, `${CID} is pinned, but not published`],
])('upload throws for %s', async (_, facts, message) => {
  const { client } = answering({ name: '', cid: CID, ...facts })
  await expect(client.upload(new Uint8Array(1), { publish: true })).rejects.toThrow(message)
})

it('upload sends nothing for a source or a setting that it cannot take at its word', async () => {
  const { client, transport, sent } = answering()
  // The casts stand for a JavaScript program.
  await expect(client.upload({ path: '/a' } as never)).rejects.toThrow('a value of type Object')
  await expect(client.upload(new Blob([]), { publish: 'false' as never })).rejects.toThrow('must be true or false')
  await expect(client.upload('')).rejects.toThrow('an empty path')
  await expect(client.upload(`${import.meta.dirname}/absent`)).rejects.toThrow('no such file')
  await expect(createBrowserClient({ transport }).upload('text')).rejects.toThrow('new File([text], name)')
  expect(sent).toEqual([])
})
