import { once } from 'node:events'
import { mkdir, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { checkContent, fromPeer } from '../bench/read-content.ts'
import { checkImported, WrittenPins } from '../bench/read-pins.ts'
import { writeState } from '../bench/state-file.ts'

/** A fake peer, with a fixed response for each path. */
async function peerWith(responses: Readonly<Record<string, string>>): Promise<{ restUrl: string }> {
  const server = createServer(({ url = '' }, response) =>
    response.writeHead(url in responses ? 200 : 404).end(responses[url]),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return { restUrl: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
}

it('a benchmark fails if a file of a folder differs or is missing', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'read-back-'))
  await mkdir(join(folder.path, 'a'))
  await writeFile(join(folder.path, 'a/b'), 'right')
  const check = async (responses: Record<string, string>) =>
    checkContent(fromPeer(await peerWith(responses)), [['CID', folder.path]])
  await check({ '/content/ipfs/CID/a/b': 'right' })
  await expect(check({ '/content/ipfs/CID/a/b': 'wrong' })).rejects.toThrow('CID/a/b has 5 bytes')
  await expect(check({})).rejects.toThrow('CID/a/b: 404')
})

it('a benchmark fails if any peer lacks the last version of a pin', async () => {
  const written = new WrittenPins()
  for (const name of ['old', 'new']) written.note(`/pins/CID?name=${name}&replication-min=2`)
  const listing = (cid: string, name: string, factor: number) =>
    peerWith({ '/allocations': `${JSON.stringify({ cid, name, replication_factor_min: factor })}\n` })
  const check = async (...pin: Parameters<typeof listing>) =>
    written.check([await listing('CID', 'new', 2), await listing(...pin)], { timeoutMs: 0 })
  await check('CID', 'new', 2)
  await expect(check('CID', 'old', 2)).rejects.toThrow("name: 'old'")
  await expect(check('CID', 'new', 1)).rejects.toThrow('factor: 1')
  await expect(check('other', 'new', 2)).rejects.toThrow('lacks')
})

it('a benchmark fails if an imported pin is missing', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'read-back-'))
  const file = join(folder.path, 'state.jsonl')
  await writeState(file, 3)
  const peers = [await peerWith({ '/allocations': await readFile(file, 'utf8') })]
  await checkImported(peers, 3)
  await expect(checkImported(peers, 4)).rejects.toThrow('lacks')
})
