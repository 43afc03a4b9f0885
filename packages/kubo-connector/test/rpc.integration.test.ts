import { once } from 'node:events'
import { createServer } from 'node:net'
import { Readable } from 'node:stream'
import { allocateBuffer, releaseBuffer } from '@cluster/runtime/buffers'
import { eventually, FakeKubo, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import * as z from 'zod'
import { Pool } from '../src/connections.ts'
import { endpointOf } from '../src/endpoint.ts'
import { type Call, KuboRpc } from '../src/rpc.ts'

async function open(api?: string) {
  const fake = await FakeKubo.start()
  const [clock, log, endpoint] = [new VirtualClock(), new MemoryLogger(), endpointOf(api ?? fake.api)]
  if (endpoint === undefined) throw new Error(`invalid address ${fake.api}`)
  const rpc = new KuboRpc({ endpoint, address: fake.api, authorization: '', clock, log })
  onTestFinished(async () => {
    rpc.close()
    await fake[Symbol.asyncDispose]()
  })
  const call = (path: string, more?: Partial<Call>): Call => ({
    path,
    deadline: rpc.deadline(path, 0),
    kind: 'short',
    ...more,
  })
  const expectClosedCircuit = async () => {
    await rpc.bytes(call('id'))
    expect(log.lines).toEqual([])
  }
  return { fake, rpc, clock, call, expectClosedCircuit }
}

describe('an error that is not one of the transport passes through, and leaves the circuit closed', () => {
  const overflow = new RangeError('Maximum call stack size exceeded')

  it('when the stack overflows as a request starts', async () => {
    const { rpc, call, expectClosedCircuit } = await open()
    const request = vi.spyOn(Pool.prototype, 'request').mockRejectedValueOnce(overflow)
    onTestFinished(() => request.mockRestore())
    await expect(rpc.bytes(call('id'))).rejects.toBe(overflow)
    await expectClosedCircuit()
  })

  it('when Node refuses to send the request', async () => {
    const { rpc, call, expectClosedCircuit } = await open()
    await expect(rpc.bytes(call('id?arg=a b'))).rejects.toMatchObject({ code: 'ERR_UNESCAPED_CHARACTERS' })
    await expectClosedCircuit()
  })

  it("when the body's source fails, even with the error of another connection", async () => {
    const { fake, rpc, call, expectClosedCircuit } = await open()
    const reset = Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' })
    async function* source() {
      yield Buffer.from('the first part')
      await eventually(() => fake.inFlight.get('dag/import') === 1)
      throw reset
    }
    fake.fail('dag/import', { type: 'hang' })
    const body = { type: 'text/plain', content: Readable.from(source()) }
    await expect(rpc.bytes(call('dag/import', { body }))).rejects.toBe(reset)
    await eventually(() => fake.inFlight.get('dag/import') === 0)
    await expectClosedCircuit()
  })

  it('when the consumer of a response throws', async () => {
    const { fake, rpc, call, expectClosedCircuit } = await open()
    const fail = (): never => {
      throw overflow
    }
    await expect(Array.fromAsync(rpc.objects(z.unknown(), call('id')), fail)).rejects.toBe(overflow)
    fake.fail('version', { type: 'cut', after: 0, how: { trailer: 'failed' } })
    fake.fail('repo/stat', { type: 'answer', status: 500, body: '{"Message":"failed"}' })
    for (const path of ['version', 'repo/stat'])
      await expect(rpc.bytes(call(path, { isExpectedError: fail }))).rejects.toBe(overflow)
    await expectClosedCircuit()
  })
})

it('a daemon that does not answer the probe in time stays unreachable', async () => {
  const { fake, rpc, clock, call } = await open()
  await fake.stopListening()
  await expect(rpc.bytes(call('id'))).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
  await fake.resumeListening()
  fake.fail('version', { type: 'hang' })
  await clock.advance(1_000)
  const failure = rpc.bytes(call('id')).catch((err: unknown) => err)
  await eventually(() => fake.inFlight.get('version') === 1)
  await clock.advance(10_000)
  expect(await failure).toMatchObject({ code: 'IPFS_UNREACHABLE' })
})

it('keeps a chunk that its owner releases until the socket is done with it, also if the call is aborted', async () => {
  const server = createServer({ pauseOnConnect: true }, (socket) => void server.once('stop', () => socket.destroy()))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close().emit('stop'))
  const { rpc, call } = await open(`/ip4/127.0.0.1/tcp/${z.object({ port: z.number() }).parse(server.address()).port}`)
  const [chunk, aborted] = [allocateBuffer(32 << 20), new AbortController()]
  const body = { type: 'text/plain', content: ReadableStream.from([chunk]) }
  const sending = rpc.bytes(call('dag/import', { body, deadline: rpc.deadline('import', 0, aborted.signal) }))
  await once(server, 'connection')
  releaseBuffer(chunk)
  expect(chunk.length).toBe(32 << 20)
  aborted.abort(new Error('not wanted any more'))
  await expect(sending).rejects.toThrow('not wanted any more')
  await eventually(() => chunk.length === 0)
})
