import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { Circuit } from '../src/kubo/circuit.ts'

const AWAY = 'IPFS does not answer: asking once a second until it does'
const { signal } = new AbortController()

describe('an answer that is read after another request has failed', () => {
  const afterLateAnswer = (probe: () => Promise<void>) => {
    const log = new MemoryLogger()
    const circuit = new Circuit({ address: '/ip4/127.0.0.1/tcp/5001', clock: new VirtualClock(), log, probe })
    circuit.failed(new Error('socket hang up'))
    circuit.answered()
    return { circuit, said: () => log.lines.map(({ text }) => text) }
  }

  it('does not count as the return of a daemon that is dead', async () => {
    const { circuit, said } = afterLateAnswer(() => Promise.reject(new Error('connection refused')))
    circuit.failed(new Error('socket hang up'))
    await expect(circuit.pass(signal)).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
    expect(said()).toEqual([AWAY])
  })

  it('lets the next request reach a living daemon without the pause', async () => {
    const { circuit, said } = afterLateAnswer(() => Promise.resolve())
    await circuit.pass(signal)
    expect(said()).toEqual([AWAY, 'IPFS answers again'])
  })
})
