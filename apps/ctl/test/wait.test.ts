import { type GlobalPinInfo, replicationOf, TrackerStatus } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ClientError } from '../src/client-error.ts'
import { type Stopwatch, settledStatus, type WaitOptions, waitForStatus } from '../src/wait.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
type StatusName = keyof typeof TrackerStatus

const infoOf = (words: readonly StatusName[]): GlobalPinInfo => ({
  cid: CID,
  name: '',
  allocations: words.map((_, i) => `P${i}`),
  origins: [],
  created: undefined,
  metadata: {},
  peerMap: new Map(
    words.map((name, i) => [
      `P${i}`,
      {
        peername: '',
        ipfsPeerId: undefined,
        ipfsPeerAddresses: [],
        status: TrackerStatus[name],
        timestamp: undefined,
        error: '',
        attemptCount: 0,
        priorityPin: false,
      },
    ]),
  ),
})

/**
 * A fake cluster that returns one scripted status per poll and then repeats the last. Its fake clock advances only when
 * the code under test sleeps.
 */
class Script {
  polls = 0
  ms = 0
  readonly #answers: readonly (readonly StatusName[])[]

  constructor(...answers: readonly string[]) {
    // The scripts below use only valid status names.
    this.#answers = answers.map((line) => line.split(' ').filter((name) => name !== '') as StatusName[])
  }

  readonly client = {
    status: async () => infoOf(this.#answers[Math.min(this.polls++, this.#answers.length - 1)] ?? []),
  }
  readonly watch: Stopwatch = {
    elapsed: () => this.ms,
    pause: async (ms) => {
      this.ms += ms
    },
  }

  wait(options: Partial<WaitOptions> = {}) {
    return waitForStatus(this.client, { cid: CID, target: 'pinned', minimum: -1, timeoutMs: 0, ...options }, this.watch)
  }
}

describe('waiting for a status', () => {
  it.each<[string, Partial<WaitOptions>, string[], number]>([
    ['all pinned', {}, ['pinning pinning', 'pinned pinQueued', 'pinned pinned'], 3],
    ['remote counts as done', {}, ['pinned remote'], 1],
    ['an unreachable peer left out', {}, ['pinned pinning clusterError', 'pinned pinned clusterError'], 2],
    ['the minimum, although a peer fails', { minimum: 2 }, ['pinned pinning pinError', 'pinned pinned pinError'], 2],
    ['a replica, and not without any peer', {}, ['', 'pinned'], 2],
    ['as many as asked for', { limit: 2 }, ['pinned pinning pinning', 'pinned pinned pinning'], 2],
    ['remote does not count against a limit', { limit: 2 }, ['pinned remote', 'pinned pinned'], 2],
    ['a limit above the peer count means all', { limit: 5 }, ['pinned pinning', 'pinned pinned'], 2],
    ['a negative limit is all', { limit: -1 }, ['pinned pinning', 'pinned pinned'], 2],
    ['all unpinned', { target: 'unpinned' }, ['unpinning unpinned', 'unpinned unpinned'], 2],
    ['remote is not unpinned', { target: 'unpinned' }, ['remote unpinned', 'unpinned unpinned'], 2],
  ])('ends with %s', async (_, options, answers, polls) => {
    const script = new Script(...answers)
    await script.wait(options)
    expect(script.polls).toBe(polls)
  })

  it.each(['undefined', 'clusterError', 'pinError', 'unpinError'])(
    'fails immediately with one of two peers in %s',
    async (name) => {
      const wait = new Script(`pinned ${name}`).wait()
      await expect(wait).rejects.toThrow('error has occurred while attempting to reach status: pinned')
    },
  )

  it('notices a quick result without a fixed pause, and asks four times a second in a long wait', async () => {
    const quick = new Script('pinning', 'pinning', 'pinned')
    await quick.wait()
    expect(quick.ms).toBe(30)
    const slow = new Script('pinning')
    await expect(slow.wait({ timeoutMs: 100_000 })).rejects.toThrow()
    expect(slow.polls).toBeLessThan(430)
  })

  it.each([100, 1_000, 2_600])('times out after %d ms with exit code 62', async (timeoutMs) => {
    const script = new Script('pinning')
    const err = await script.wait({ timeoutMs }).catch((thrown) => thrown)
    expect(err).toBeInstanceOf(ClientError)
    expect(err).toMatchObject({ doing: 'waiting for pin status', message: 'context deadline exceeded', exitCode: 62 })
    expect(script.ms).toBe(timeoutMs)
  })

  it('times out even if the contacted peer hangs', async () => {
    const status: RestClient['status'] = (_cid, { signal } = {}) =>
      new Promise((_, reject) => signal?.addEventListener('abort', () => reject(new RestError(0, 'aborted'))))
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const wait = waitForStatus({ status }, { cid: CID, target: 'pinned', minimum: -1, timeoutMs: 1 })
    await Promise.all([
      expect(wait).rejects.toMatchObject({ message: 'context deadline exceeded', exitCode: 62 }),
      vi.advanceTimersByTimeAsync(1_000),
    ])
  })

  it('keeps waiting for hours and reports progress', async () => {
    const script = new Script(...Array<string>(50_000).fill('pinned pinning'), 'pinned pinned')
    const seen = new Set<string>()
    await script.wait({ onProgress: (reached, wanted) => seen.add(`${reached}/${wanted}`) })
    expect(script.ms).toBeGreaterThan(3 * 3600 * 1000)
    expect([...seen]).toEqual(['1/2'])
  })
})

describe('the status after a command', () => {
  it.each<[string, WaitOptions['target'], string[], number]>([
    ['immediately when all peers have settled', 'pinned', ['pinned remote'], 0],
    ['when the last peer has settled', 'pinned', ['pinning pinQueued', 'pinned pinning', 'pinned pinError'], 100],
    [
      'when the contacted peer knows of the pin',
      'pinned',
      ['unpinned unpinned', 'remote unpinned', 'remote pinned'],
      100,
    ],
    ['when the contacted peer knows of the unpinning', 'unpinned', ['pinned remote', 'unpinned unpinned'], 50],
    ['after a second in any case', 'unpinned', ['unpinning'], 1_000],
  ])('is shown %s', async (_, target, answers, ms) => {
    const script = new Script(...answers)
    await settledStatus(script.client, { cid: CID, target }, script.watch)
    expect(script.ms).toBe(ms)
  })
})

it('counts peers that share an IPFS node once, and fails if no other peer is left to wait for', async () => {
  const { peerMap, ...info } = infoOf(['pinned', 'pinned', 'remote'])
  const shared = new Map([...peerMap].map(([peer, status]) => [peer, { ...status, ipfsPeerId: 'one node' }]))
  const client = { status: async () => ({ ...info, peerMap: shared }) }
  const wait = (limit: number) =>
    waitForStatus(client, { cid: CID, target: 'pinned', limit, minimum: -1, timeoutMs: 0 })
  await expect(wait(2)).rejects.toThrow('only 1 of 2 replicas exist: some of its peers share an IPFS node')
  await wait(1)
  await wait(0)
})

it('a negative limit skips no peer', async () => {
  await expect(new Script('pinned pinned clusterError').wait({ limit: -1 })).rejects.toThrow(/only 2 of 3 .* Fix: /)
})

it('ignores the verdict on an older pin with a lower factor', async () => {
  const script = new Script()
  const replication = replicationOf(1, [{ name: 'P0', state: 'pinned' }])
  script.client.status = async () => ({ ...infoOf(['pinned', 'remote']), replication })
  await expect(script.wait({ minimum: 2, timeoutMs: 1 })).rejects.toMatchObject({ exitCode: 62 })
})

it('reports the obstacle while the pin is still queued', async () => {
  const faults: unknown[] = []
  await new Script('pinQueued clusterError', 'pinned pinned').wait({ onProgress: (...args) => faults.push(args[2]) })
  expect(faults).toEqual(['P1: unreachable'])
})
