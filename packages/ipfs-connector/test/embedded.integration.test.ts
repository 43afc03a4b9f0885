import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { rawBlock, releasing } from '@cluster/connector-kit/testing'
import { EmbeddedConnector, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { connectorSuite } from '@cluster/ipfs-connector/testing'
import { systemClock } from '@cluster/runtime'
import { eventually, MemoryLogger } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'

async function openTwo(pinTimeoutMs = 2_000) {
  const root = await mkdtemp(join(tmpdir(), 'embedded-'))
  const open = async (name: string) => {
    const config = embeddedConfig.parse({
      folder: join(root, name),
      listen_multiaddresses: ['/ip4/127.0.0.1/tcp/0'],
      pin_timeout: `${pinTimeoutMs}ms`,
    })
    const connector = new EmbeddedConnector({ config, clock: systemClock, log: new MemoryLogger() })
    await connector.start()
    return connector
  }
  const [a, b] = [await open('a'), await open('b')]
  const dispose = async () => {
    await Promise.all([a.stop(), b.stop()])
    await rm(root, { recursive: true })
  }
  return { a, b, [Symbol.asyncDispose]: dispose }
}

describe('embedded IPFS', () => {
  connectorSuite(({ pinTimeoutMs }) => openTwo(pinTimeoutMs))

  it('lets an aborted put free its blocks, and gives a whole one to a read that has waited for it', async () => {
    await using nodes = await openTwo()
    const blocks = Array.from({ length: 12 }, (_, i) => rawBlock(`${i}`.padEnd(256 * 1024)))
    const [aborted, buffers]: [AbortController, Uint8Array[]] = [new AbortController(), []]
    const waiting = nodes.a.blockGet(blocks[0]?.cid ?? '')
    await nodes.a.blockSizes([blocks[0]?.cid ?? ''])
    async function* source() {
      for await (const block of releasing(blocks, buffers)) {
        if (buffers.length === 7) aborted.abort(new Error('not wanted any more'))
        yield block
      }
    }
    await expect(nodes.a.blockPut(source(), aborted)).rejects.toThrow('not wanted any more')
    await eventually(() => buffers.every(({ length }) => length === 0))
    const read = await Promise.all([waiting, ...blocks.slice(1, 4).map(({ cid }) => nodes.a.blockGet(cid))])
    expect(read.map((data, i) => Buffer.compare(data, blocks[i]?.data ?? data))).toEqual([0, 0, 0, 0])
  })
})
