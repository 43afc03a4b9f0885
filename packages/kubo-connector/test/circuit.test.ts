import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { Circuit } from '../src/circuit.ts'
import { TransportError } from '../src/transport-error.ts'

const UNREACHABLE = 'IPFS is unreachable: retrying once a second'
const { signal } = new AbortController()

describe('a response that is read after another request has failed', () => {
  const afterLateResponse = (probe: () => Promise<void>) => {
    const log = new MemoryLogger()
    const circuit = new Circuit({ address: '/ip4/127.0.0.1/tcp/5001', clock: new VirtualClock(), log, probe })
    circuit.failed(new TransportError(new Error('socket hang up')))
    circuit.answered()
    return { circuit, logged: () => log.lines.map(({ text }) => text) }
  }

  it('does not mark a dead daemon as recovered', async () => {
    const { circuit, logged } = afterLateResponse(() =>
      Promise.reject(new TransportError(new Error('connection refused'))),
    )
    circuit.failed(new TransportError(new Error('socket hang up')))
    await expect(circuit.pass(signal)).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
    expect(logged()).toEqual([UNREACHABLE])
  })

  it('does not blame the daemon for another error of the probe', async () => {
    const bug = new RangeError('Maximum call stack size exceeded')
    await expect(afterLateResponse(() => Promise.reject(bug)).circuit.pass(signal)).rejects.toBe(bug)
  })

  it('lets the next request reach a live daemon without delay', async () => {
    const { circuit, logged } = afterLateResponse(() => Promise.resolve())
    await circuit.pass(signal)
    expect(logged()).toEqual([UNREACHABLE, 'IPFS is reachable again'])
  })
})
