import { node, rawBlock, stream } from '@cluster/connector-kit/testing'
import { type Block, type Clock, IpfsPinStatus, type PinProgress, pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { systemClock } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import { eventually, FakeKubo, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'

const open = async (clock: Clock = systemClock, config: Record<string, unknown> = {}) => {
  const fake = await FakeKubo.start({ everythingExists: true, progressEveryMs: 20 })
  const log = new MemoryLogger()
  const kubo = new KuboConnector({
    config: ipfsHttpConfig.parse({ node_multiaddress: fake.api, ...config }),
    clock,
    log,
  })
  onTestFinished(async () => {
    await kubo.stop()
    await fake[Symbol.asyncDispose]()
  })
  return { fake, kubo, log }
}

/** Records a promise's outcome without awaiting it. */
const outcomeOf = (promise: Promise<unknown>) => {
  const outcome: { value?: unknown; error?: unknown; done: boolean } = { done: false }
  promise.then(
    (value) => Object.assign(outcome, { value, done: true }),
    (error) => Object.assign(outcome, { error, done: true }),
  )
  return outcome
}

const cid = rawBlock('a').cid
const other = rawBlock('b').cid

/** Returns a connector whose circuit breaker is open. The next call will probe the daemon, and that probe will hang. */
async function openAtProbe() {
  const clock = new VirtualClock()
  const opened = await open(clock)
  await opened.fake.stopListening()
  await expect(opened.kubo.id()).rejects.toThrow()
  await clock.advance(1_000)
  await opened.fake.resumeListening()
  opened.fake.fail('version', { type: 'hang' })
  return opened
}

describe('an unreachable daemon', () => {
  it('is logged once, probed at most once a second, and used again when it is back', async () => {
    const clock = new VirtualClock()
    const { fake, kubo, log } = await open(clock)
    await kubo.id()
    await fake.stopListening()
    await expect(kubo.id()).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE', data: { address: fake.api } })
    expect(kubo.outageCount()).toBeGreaterThan(0)

    await fake.resumeListening()
    const calls = fake.counts.get('version') ?? 0
    // The daemon is back, but calls still fail immediately until the circuit breaker's next probe is due.
    const early = Array.from({ length: 50 }, () => outcomeOf(kubo.repoStat()))
    await settle()
    expect(early.every(({ error }) => Object(error).code === 'IPFS_UNREACHABLE')).toBe(true)
    expect((fake.counts.get('version') ?? 0) - calls).toBe(0)

    await clock.advance(1_000)
    const back = Array.from({ length: 50 }, () => outcomeOf(kubo.repoStat()))
    await eventually(() => back.every(({ value }) => value !== undefined))
    expect((fake.counts.get('version') ?? 0) - calls).toBe(1)
    const logged = log.lines.filter(({ level }) => level !== 'debug')
    expect(logged.map(({ level, text }) => [level, text])).toEqual([
      ['warn', 'IPFS is unreachable: retrying once a second'],
      ['info', 'IPFS is reachable again'],
    ])
  })

  it('is probed once for all concurrent callers', async () => {
    const { fake, kubo } = await openAtProbe()
    const waiting = Array.from({ length: 50 }, () => outcomeOf(kubo.repoStat()))
    await eventually(() => fake.inFlight.get('version') === 1)
    expect(waiting.every(({ done }) => !done)).toBe(true)
    await fake.stopListening()
    await eventually(() => waiting.every(({ done }) => done))
    expect(waiting.every(({ error }) => Object(error).code === 'IPFS_UNREACHABLE')).toBe(true)
  })

  it('fails the requests in flight', async () => {
    const { fake, kubo } = await open()
    fake.contents.set(cid, { type: 'missing' })
    const pin = outcomeOf(kubo.pin(pinOf(cid)))
    await eventually(() => fake.inFlight.get('pin/add') === 1)
    await fake.stopListening()
    await eventually(() => pin.done)
    expect(pin.error).toMatchObject({ code: 'IPFS_UNREACHABLE' })
  })

  it.each([502, 503, 504])('is also detected behind a proxy that returns %d', async (status) => {
    const clock = new VirtualClock()
    const { fake, kubo, log } = await open(clock)
    const fault = { type: 'answer', status, body: '<html>nginx</html>', contentType: 'text/html' } as const
    for (const command of ['id', 'version']) fake.fail(command, fault)
    const failure = { code: 'IPFS_UNREACHABLE', message: expect.stringContaining(`${status}: <html>nginx</html>`) }
    await expect(kubo.id()).rejects.toMatchObject(failure)
    await expect(kubo.repoStat()).rejects.toMatchObject(failure)
    await clock.advance(1_000)
    await expect(kubo.repoStat()).rejects.toMatchObject(failure)
    expect(fake.calls).toEqual(['id', 'version'])

    fake.heal()
    await clock.advance(1_000)
    expect((await kubo.id()).id).toBe(fake.id)
    expect(log.lines.map(({ text }) => text)).toEqual([
      'IPFS is unreachable: retrying once a second',
      'IPFS is reachable again',
    ])
  })

  it('does not block a caller that has aborted', async () => {
    const { kubo } = await openAtProbe()
    const controller = new AbortController()
    const call = kubo.id({ signal: controller.signal })
    controller.abort(new RangeError('no longer'))
    await expect(call).rejects.toThrow('no longer')
  })
})

describe('a request without a response', () => {
  it('times out with an error that names it, without affecting other requests', async () => {
    const clock = new VirtualClock()
    const { fake, kubo } = await open(clock)
    fake.fail('id', { type: 'hang' })
    const id = outcomeOf(kubo.id())
    await eventually(() => fake.inFlight.get('id') === 1)
    await clock.advance(299_999)
    expect(id.done).toBe(false)
    await kubo.repoStat()
    await clock.advance(1)
    expect(id.error).toMatchObject({ code: 'IPFS_FAILED', message: 'IPFS did not respond (id) within 5m0s' })
    await eventually(() => fake.inFlight.get('id') === 0)
  })

  it('is cancelled at the daemon when the caller aborts, which does not count as an outage', async () => {
    const { fake, kubo, log } = await open()
    fake.fail('id', { type: 'hang' })
    const controller = new AbortController()
    const call = kubo.id({ signal: controller.signal })
    await eventually(() => fake.inFlight.get('id') === 1)
    controller.abort(new RangeError('given up'))
    await expect(call).rejects.toThrow('given up')
    await eventually(() => fake.inFlight.get('id') === 0)
    expect(log.lines).toEqual([])
  })

  it('has no timeout when the setting is 0', async () => {
    const clock = new VirtualClock()
    const { fake, kubo } = await open(clock, { ipfs_request_timeout: '0s', pin_timeout: '0s' })
    fake.fail('id', { type: 'hang' })
    fake.contents.set(cid, { type: 'missing' })
    const controller = new AbortController()
    const calls = [kubo.id({ signal: controller.signal }), kubo.pin(pinOf(cid), { signal: controller.signal })]
    const outcomes = calls.map(outcomeOf)
    await eventually(() => fake.inFlight.get('pin/add') === 1)
    await clock.advance(100 * 86_400_000)
    expect(outcomes.some(({ done }) => done)).toBe(false)
    controller.abort()
    await eventually(() => outcomes.every(({ done }) => done))
  })
})

describe('a pin', () => {
  it('fails exactly pin_timeout after its last new block', async () => {
    const clock = new VirtualClock()
    const { fake, kubo } = await open(clock)
    fake.contents.set(cid, { type: 'missing', afterBlocks: 2 })
    const blocks: PinProgress['blocks'][] = []
    const pin = outcomeOf(kubo.pin(pinOf(cid), { onProgress: (progress) => blocks.push(progress.blocks) }))
    await eventually(() => blocks.length === 2)
    await clock.advance(119_999)
    expect(pin.done).toBe(false)
    await clock.advance(1)
    await eventually(() => pin.done)
    expect(pin.error).toMatchObject({ code: 'IPFS_NO_PROGRESS', data: { cid, afterMs: 120_000 } })
    expect(blocks).toEqual([1, 2])
    await eventually(() => fake.inFlight.get('pin/add') === 0)
    expect(fake.repo.pins.size).toBe(0)
  })

  it.each([
    { rootMs: 0, waitMs: 10_000 },
    { rootMs: 30_000, waitMs: 60_000 },
  ])('whose root took $rootMs ms is sent again, once, after $waitMs ms without a block', async ({ rootMs, waitMs }) => {
    const clock = new VirtualClock()
    const { fake, kubo } = await open(clock)
    fake.repo.everythingExists = false
    const child = rawBlock('child')
    const root = node({ child })
    const blocks: PinProgress['blocks'][] = []
    const pin = outcomeOf(kubo.pin(pinOf(root.cid), { onProgress: (progress) => blocks.push(progress.blocks) }))
    /** The round trip lets a request that was sent before it arrive. */
    const requestsAfter = async (ms: number) => {
      await clock.advance(ms)
      await kubo.id()
      return fake.counts.get('pin/add')
    }
    await eventually(() => fake.inFlight.get('pin/add') === 1)
    expect(await requestsAfter(rootMs)).toBe(1)
    fake.repo.put(parseCid(root.cid), root.data)
    await eventually(() => blocks.length === 1)

    expect(await requestsAfter(waitMs - 1)).toBe(1)
    await clock.advance(1)
    await eventually(() => fake.counts.get('pin/add') === 2 && fake.inFlight.get('pin/add') === 1)
    expect(await requestsAfter(119_999 - waitMs)).toBe(2)

    fake.repo.put(parseCid(child.cid), child.data)
    await eventually(() => pin.done)
    expect(pin.error).toBeUndefined()
    expect(blocks).toEqual([1, 2])
    expect(fake.repo.pins.get(root.cid)).toBe('recursive')
  })

  it('that has stalled is not sent again if the CID has been pinned meanwhile', async () => {
    const clock = new VirtualClock()
    const { fake, kubo } = await open(clock)
    fake.contents.set(cid, { type: 'missing', afterBlocks: 1 })
    const blocks: PinProgress['blocks'][] = []
    const pin = outcomeOf(kubo.pin(pinOf(cid), { onProgress: (progress) => blocks.push(progress.blocks) }))
    await eventually(() => blocks.length === 1)
    fake.repo.pins.set(cid, 'recursive')
    await clock.advance(10_000)
    await eventually(() => pin.done)
    expect(pin.error).toBeUndefined()
    expect(fake.counts.get('pin/add')).toBe(1)
  })

  it('continues as long as blocks arrive', async () => {
    const clock = new VirtualClock()
    const { fake, kubo } = await open(clock)
    fake.contents.set(cid, { type: 'slow', blocks: 20, everyMs: 2 })
    const pin = outcomeOf(kubo.pin(pinOf(cid), { onProgress: () => void clock.advance(100_000) }))
    await eventually(() => pin.done)
    expect(pin.error).toBeUndefined()
    expect(fake.repo.pins.get(cid)).toBe('recursive')
  })

  it('that is stuck does not block other pins or short calls', async () => {
    const { fake, kubo } = await open()
    const controller = new AbortController()
    const stuck = Array.from({ length: 60 }, (_, i) => rawBlock(`stuck ${i}`).cid)
    for (const one of stuck) fake.contents.set(one, { type: 'missing' })
    const outcomes = stuck.map((one) => outcomeOf(kubo.pin(pinOf(one), { signal: controller.signal })))
    await eventually(() => fake.inFlight.get('pin/add') === 60)
    await kubo.pin(pinOf(cid))
    expect((await kubo.id()).id).toBe(fake.id)
    controller.abort()
    await eventually(() => outcomes.every(({ done }) => done))
  })

  it("fails with Kubo's error, whether sent up front, mid-stream or in a trailer", async () => {
    const { fake, kubo } = await open()
    const path = `pin/add?arg=${cid}&recursive=true&fast-provide-root=false&progress=true&name=ipfs-cluster`
    fake.contents.set(cid, { type: 'broken', message: 'pin: no space left' })
    await expect(kubo.pin(pinOf(cid))).rejects.toThrow(`IPFS error (${path}). Code: 500. Message: pin: no space left`)
    fake.contents.set(cid, { type: 'broken', message: 'block not found', afterBlocks: 2 })
    await expect(kubo.pin(pinOf(cid))).rejects.toThrow(`IPFS error (${path}). Code: 200. Message: block not found`)
    const body = '{"Progress":1}\n{"Message":"disk failed","Code":0,"Type":"error"}\n'
    fake.fail('pin/add', { type: 'answer', status: 200, body })
    await expect(kubo.pin(pinOf(cid))).rejects.toThrow(`IPFS error (${path}). Code: 200. Message: disk failed`)
    expect(fake.repo.pins.size).toBe(0)
  })

  it('fails if the response ends without listing it as pinned', async () => {
    const { fake, kubo } = await open()
    fake.fail('pin/add', { type: 'cut', after: 1, how: 'quietly' })
    await expect(kubo.pin(pinOf(cid))).rejects.toMatchObject({ code: 'IPFS_FAILED' })
    fake.fail('pin/add', { type: 'cut', after: 1, how: 'reset' })
    await expect(kubo.pin(pinOf(other))).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
  })

  it('falls back from a slow update to a normal pin with progress', async () => {
    const blocks: PinProgress['blocks'][] = []
    const onProgress = (progress: PinProgress) => blocks.push(progress.blocks)
    const clock = new VirtualClock()
    const { fake, kubo } = await open(clock)
    await kubo.pin(pinOf(other))
    fake.fail('pin/update', { type: 'hang' })
    const pin = outcomeOf(kubo.pin(pinOf(cid, { pinUpdate: other }), { onProgress }))
    await eventually(() => fake.inFlight.get('pin/update') === 1)
    expect(blocks).toEqual([undefined])
    await clock.advance(120_000)
    await eventually(() => pin.done)
    expect(pin.error).toBeUndefined()
    expect(blocks.slice(0, 2)).toEqual([undefined, 0])
    expect(fake.repo.pins.get(cid)).toBe('recursive')
  })

  it('is not reported as missing when the daemon fails to respond', async () => {
    const { fake, kubo } = await open()
    await kubo.pin(pinOf(cid))
    fake.fail('pin/ls', {
      type: 'answer',
      status: 500,
      body: '{"Message":"datastore: closed","Code":0,"Type":"error"}',
    })
    await expect(kubo.pinLsCid({ cid, maxDepth: -1 })).rejects.toThrow('datastore: closed')
  })
})

describe('a list of pins', () => {
  const fill = (fake: FakeKubo, count: number) => {
    for (let i = 0; i < count; i++) fake.repo.pins.set(rawBlock(`listed ${i}`).cid, i % 2 ? 'direct' : 'recursive')
  }

  it('that is truncated is an error, not a shorter list', async () => {
    const { fake, kubo } = await open()
    fill(fake, 10)
    fake.fail('pin/ls', { type: 'cut', after: 3, how: { trailer: 'datastore failed' } })
    await expect(Array.fromAsync(kubo.pinLs())).rejects.toThrow('datastore failed')
    fake.fail('pin/ls', { type: 'cut', after: 3, how: 'reset' })
    await expect(Array.fromAsync(kubo.pinLs())).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
  })

  it('is streamed, and cancelled at the daemon when the consumer stops', async () => {
    const { fake, kubo } = await open()
    fill(fake, 5_000)
    let direct = 0
    for await (const { status } of kubo.pinLs()) if (status === IpfsPinStatus.direct) direct++
    expect(direct).toBe(2_500)
    for await (const _ of kubo.pinLs()) break
    await eventually(() => fake.inFlight.get('pin/ls') === 0)
  })
})

describe('a malformed response', () => {
  it.each([
    [500, 'text/plain', 'out of memory', 'IPFS request failed (is it running?) (id). Code 500: out of memory'],
    [503, 'application/json', '{"Message":"busy"}', 'IPFS error (id). Code: 503. Message: busy'],
    [500, 'application/json', '{"Message":"no"}', 'IPFS error (id). Code: 500. Message: no'],
    [500, 'application/json', '{"Other":1}', 'IPFS request failed (is it running?) (id). Code 500: {"Other":1}'],
    [200, 'application/json', '{"ID":1}', 'IPFS request (id) got an unexpected response: {"ID":1}'],
    [200, 'text/html', '<html>', 'IPFS request (id) got an unexpected response: <html>'],
    [200, 'application/json', '', 'IPFS request (id) got an unexpected response: '],
  ])('is quoted in the error: %d %s %s', async (status, contentType, body, text) => {
    const { fake, kubo } = await open()
    fake.fail('id', { type: 'answer', status, body, contentType })
    const failure = await kubo.id().catch((err: unknown) => err)
    expect(failure).toMatchObject({ code: 'IPFS_FAILED', message: expect.stringContaining(text) })
  })

  it('is also an error inside a list', async () => {
    const { fake, kubo } = await open()
    fake.fail('pin/ls', { type: 'answer', status: 200, body: '{"Cid":"bafkqaaa","Type":"recursive"}\nnot json\n' })
    await expect(Array.fromAsync(kubo.pinLs())).rejects.toThrow(/IPFS sent invalid JSON: .*"not json"/)
    fake.fail('pin/ls', { type: 'answer', status: 200, body: '{"Cid":5}\n' })
    await expect(Array.fromAsync(kubo.pinLs())).rejects.toThrow('unexpected response: {"Cid":5}')
  })
})

describe('storing blocks', () => {
  /** Yields one block, then hangs. */
  async function* stalled(first: Block) {
    yield first
    await new Promise(() => {})
  }

  it('fails as soon as Kubo rejects the request, without waiting for the source to end', async () => {
    const { fake, kubo } = await open()
    fake.fail('dag/import', {
      type: 'answer',
      status: 500,
      body: '{"Message":"no space left","Code":0,"Type":"error"}',
    })
    await expect(kubo.blockPut(stalled(rawBlock('x')))).rejects.toThrow('Message: no space left')
  })

  it('can be aborted while the source hangs', async () => {
    const { fake, kubo } = await open()
    const controller = new AbortController()
    const put = outcomeOf(kubo.blockPut(stalled(rawBlock('x')), { signal: controller.signal }))
    await eventually(() => fake.inFlight.get('dag/import') === 1)
    controller.abort(new RangeError('uploader left'))
    await eventually(() => put.done)
    expect(put.error).toMatchObject({ message: 'uploader left' })
    await eventually(() => fake.inFlight.get('dag/import') === 0)
  })

  it('fails when Kubo stops in the middle', async () => {
    const { fake, kubo } = await open()
    const blocks = Array.from({ length: 5 }, (_, i) => rawBlock(`block ${i}`))
    fake.fail('dag/import', { type: 'cut', after: 0, how: { trailer: 'disk failed' } })
    await expect(kubo.blockPut(stream(blocks))).rejects.toThrow('disk failed')
    fake.fail('dag/import', { type: 'cut', after: 0, how: 'quietly' })
    await expect(kubo.blockPut(stream(blocks))).rejects.toThrow('IPFS stored 0 of 5 blocks')
  })

  it('applies backpressure to the source', async () => {
    const { fake, kubo } = await open()
    fake.fail('dag/import', { type: 'hang' })
    const controller = new AbortController()
    let given = 0
    async function* endless() {
      for (; ; given++) yield rawBlock(`block ${given} ${'x'.repeat(200_000)}`)
    }
    const put = outcomeOf(kubo.blockPut(endless(), { signal: controller.signal }))
    await eventually(() => given > 0)
    let before = -1
    await eventually(
      () => {
        const stands = given === before
        before = given
        return stands
      },
      { intervalMs: 100 },
    )
    expect(given).toBeLessThan(200)
    controller.abort()
    await eventually(() => put.done)
  })
})

it.each([
  ['0.12.2', /^Kubo 0.12.2 is too old: the oldest supported version is 0.20, so upgrade it .*empty car/],
  ['0.19.2', /^Kubo 0.19.2 is too old/],
  ['0.20.0', /^IPFS .*empty car/],
  ['1.0.0-rc1', /^IPFS .*empty car/],
])('a failed add to Kubo %s blames the version only if it is unsupported', async (version, why) => {
  const { fake, kubo } = await open()
  fake.version = version
  fake.fail('dag/import', { type: 'answer', status: 500, body: '{"Message":"empty car, no roots","Type":"error"}' })
  await expect(kubo.blockPut(stream([rawBlock('a')]))).rejects.toMatchObject({
    code: 'IPFS_FAILED',
    data: { why: expect.stringMatching(why) },
  })
})
