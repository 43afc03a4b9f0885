import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { rawBlock, stream } from '@cluster/connector-kit/testing'
import type { BlockRun } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { KuboRpc } from '../src/rpc.ts'

const missing = await kuboMissing()
const SIZE = 200_000
const blocks = Array.from({ length: 6 }, (_, i) => rawBlock(`${i}`.repeat(SIZE)))
const cids = blocks.map(({ cid }) => cid)
const numbersOf = (run: BlockRun) =>
  run.map((data) => data && blocks.findIndex((block) => Buffer.compare(block.data, data) === 0))

async function start() {
  const daemon = await Kubo.start()
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: daemon.api }) })
  const calls = vi.spyOn(KuboRpc.prototype, 'bytes')
  onTestFinished(async () => {
    calls.mockRestore()
    await kubo.stop()
    await daemon[Symbol.asyncDispose]()
  })
  await kubo.blockPut(stream(blocks))
  const read = async (from: number, count = blocks.length) =>
    numbersOf(await kubo.blockGetRun(cids.slice(from), { bytesMax: count * SIZE }))
  const gets = () => calls.mock.calls.filter(([{ path }]) => path.startsWith('block/get')).length
  return { daemon, kubo, read, gets }
}

it(
  "reads intact blocks from Kubo's files once it has found them, and asks for any other",
  skipFor(missing),
  async () => {
    const { daemon, kubo, read, gets } = await start()
    expect([await read(0), gets()]).toEqual([[0, 1, 2, 3, 4, 5], 6])
    await kubo.freeBytes()
    expect([await read(0), await read(1, 3), gets()]).toEqual([[0, 1, 2, 3, 4, 5], [1, 2, 3], 6])
    await daemon.damage(cids[2] ?? '')
    await rm(daemon.fileOf(cids[4] ?? ''))
    expect(await read(0)).toEqual([0, 1])
    expect(await read(2)).toEqual([undefined, 3, undefined, 5])
  },
)

it("reads no file of a block that Kubo's own denylist refuses", skipFor(missing), async () => {
  const { daemon, kubo, read } = await start()
  await daemon.kill('SIGTERM')
  await mkdir(join(daemon.folder, 'denylists'))
  await writeFile(join(daemon.folder, 'denylists/test.deny'), `/ipfs/${cids[2]}\n`)
  await daemon.restart()
  await vi.waitFor(() => kubo.freeBytes(), { timeout: 30_000 })
  expect(await read(0, 2)).toEqual([0, 1])
  await expect(read(0)).rejects.toThrow('blocked')
})
