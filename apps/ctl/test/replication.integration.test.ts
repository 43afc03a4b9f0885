import type { Factors } from '@cluster/interface'
import { expect, it } from 'vitest'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const EVERY = { min: -1, max: -1 }
const current = {
  factors: EVERY,
  isSet: true,
  peers: [
    { peer: OTHER, peername: 'attic', source: 'cluster', factors: EVERY, configured: { min: 2, max: 3 } },
    { peer: OTHER, peername: 'gopher', source: 'unsupported' },
    { peer: OTHER, peername: 'laptop', source: 'unknown' },
  ],
}
const existing = { from: [EVERY], pins: 2, others: 1, bytes: 300e6, plannedBytes: 200e6 }

async function serve(refusal?: string) {
  const { api, host } = await startCluster()
  const calls: Factors[] = []
  Object.assign(api, {
    replication: async () => current,
    replicationPlan: async (factors: Factors) => ({
      current,
      factors,
      existing,
      belowMinimum: 0,
      freeBytes: 50e6,
      refusal,
    }),
    async *replicationSet(factors: Factors) {
      calls.push(factors)
      yield []
    },
  })
  return { calls, run: (...args: string[]) => runProgram(['-l', host, 'replication', ...args]) }
}

it('replication prints the default of each peer, and where it comes from', async () => {
  expect((await (await serve()).run()).stdout).toBe(`Default replication: all
attic | all | from the cluster, in place of 2-3 in its service.json
gopher | ? | always from its service.json: it is a Go peer
laptop | ? | it does not respond
`)
})

it('replication set prints the plan, and changes nothing that the plan refuses', async () => {
  const { run, calls } = await serve('it does not fit')
  const { code, stdout, stderr } = await run('set', '2', '--existing')
  expect(stdout).toBe(`Default replication: all -> 2
To change: 2 pins with the former default (all)
Unchanged: 1 pin with other factors
Their replicas: about 300 MB -> 200 MB
Free now: 50 MB on 3 peers
Not responding, and will follow when back: laptop
Go peers keep the default in their own service.json: gopher
`)
  expect([code, stderr, calls]).toEqual([1, expect.stringContaining('it does not fit'), []])
})

it('replication set takes a number, a range or all, and nothing else', async () => {
  const { run, calls } = await serve()
  for (const args of ['2-3', 'all']) expect(await run('set', ...args.split(' '))).toMatchObject({ code: 0 })
  for (const args of ['0', '3-2', '--existing', '--rmin 2 --rmax 3', '2 3'])
    expect((await run('set', ...args.split(' '))).code).toBe(1)
  expect(calls).toEqual([{ min: 2, max: 3 }, EVERY])
})
