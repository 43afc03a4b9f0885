import { rawBlock, stream } from '@cluster/connector-kit/testing'
import { pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { FakeKubo } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'

const block = rawBlock('a')
const pin = pinOf(block.cid)

async function open() {
  const fake = await FakeKubo.start()
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: fake.api }) })
  onTestFinished(async () => {
    await kubo.stop()
    await fake[Symbol.asyncDispose]()
  })
  const answer = (command: string, status: number, body: object, times?: number) =>
    fake.fail(command, { type: 'answer', status, body: `${JSON.stringify(body)}\n` }, times)
  const fail = (command: string, Message: string) => answer(command, 500, { Message, Type: 'error' })
  return { kubo, answer, fail }
}

it.each([
  ['write /ipfs/blocks/.temp/temp-1: no space left on device', 'IPFS_NO_SPACE'],
  ['mkdir /ipfs/blocks/QJ: read-only file system', 'IPFS_READ_ONLY'],
  ['context canceled', 'IPFS_FAILED'],
])('every write that fails with "%s" throws %s', async (message, code) => {
  const { kubo, fail } = await open()
  await kubo.blockPut(stream([block]))
  for (const command of ['pin/add', 'pin/rm', 'dag/import', 'block/get']) fail(command, message)
  const writes = [
    () => kubo.pin(pin),
    () => kubo.pinLocal([block.cid]),
    () => kubo.unpin(block.cid),
    () => kubo.blockPut(stream([block])),
    () => kubo.blockGet(block.cid),
  ]
  for (const write of writes)
    await expect(write()).rejects.toMatchObject({ code, message: expect.stringContaining(message) })
})

it.each(['unexpected EOF', 'invalid key "read-only file system"'])(
  'a pin is rejected if Kubo cannot decode an intact block: %s',
  async (message) => {
    const { kubo, answer, fail } = await open()
    await kubo.blockPut(stream([block]))
    fail('pin/add', `pin: ${message}`)
    answer('refs', 200, { Err: message })
    await expect(kubo.pin(pin)).rejects.toMatchObject({ code: 'IPFS_REJECTED' })
  },
)

it('a pin is not rejected if the block that Kubo cannot decode is corrupt', async () => {
  const { kubo, answer, fail } = await open()
  fail('pin/add', 'pin: unexpected EOF')
  answer('refs', 200, { Err: 'unexpected EOF' })
  answer('block/get', 200, { is: 'corrupt' })
  await expect(kubo.pin(pin)).rejects.toMatchObject({ code: 'IPFS_FAILED' })
})

it.each([
  { refs: 'failed to fetch all nodes', times: undefined },
  { refs: 'too many open files', times: 1 },
])('a pin is not rejected for a missing block or a passing failure: $refs', async ({ refs, times }) => {
  const { kubo, answer, fail } = await open()
  await kubo.blockPut(stream([block]))
  fail('pin/add', 'pin: mkdir /ipfs/blocks/QJ: read-only file system')
  answer('refs', 200, { Err: refs }, times)
  await expect(kubo.pin(pin)).rejects.toMatchObject({ code: 'IPFS_READ_ONLY' })
})

it('the name in a path does not decide the error code', async () => {
  const { kubo, fail } = await open()
  fail('resolve', 'no link named "ENOSPC"')
  await expect(kubo.resolve(`/ipfs/${block.cid}/ENOSPC`)).rejects.toMatchObject({ code: 'IPFS_FAILED' })
})
