import { parseArgs } from 'node:util'
import { eventually } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { cidOf } from '../src/pins.ts'
import { startFakeKubos } from './fake-kubos.ts'
import { postAll } from './load.ts'
import { timed } from './process-figures.ts'

/**
 * Pin throughput on three peers, in alternating rounds with another build of the service.
 * `pnpm bench history --against SERVICE [--pins N] [--rounds N]`. Needs a build.
 */
const { values } = parseArgs({
  options: {
    against: { type: 'string' },
    pins: { type: 'string', default: '20000' },
    rounds: { type: 'string', default: '7' },
  },
})
if (values.against === undefined) throw new Error('--against needs the path of another ipfs-cluster-service')
const PINS = Number(values.pins)
const CLIENTS = 64

/** Pins a second: new ones, and ones that overwrite the options of a pin. */
async function throughput(service: string | undefined): Promise<readonly [number, number]> {
  using fakes = await startFakeKubos(3)
  await using cluster = await TestCluster.create()
  for (const api of fakes.apis)
    await cluster.addPeer({ ipfs: { kubo: api }, ...(service && { programs: { service, ctl: '' } }) })
  await cluster.startFixed()
  const { leader } = JSON.parse(await (await fetch(`${cluster.peers[0]?.restUrl}/health/ready`)).text())
  const url = cluster.peers.find(({ id }) => id === leader)?.restUrl
  const pinAll = async (name: string) => {
    const urls = Array.from({ length: PINS }, (_, n) => `${url}/pins/${cidOf(`pin ${n}`)}?name=${name}`)
    const { ms } = await timed(() => postAll(urls, CLIENTS))
    await eventually(async () => (await (await fetch(`${url}/pins?filter=queued,pinning`)).text()) === '', {
      timeoutMs: 120_000,
    })
    return (PINS / ms) * 1000
  }
  return [await pinAll('first'), await pinAll('second')]
}

const ratios: [number[], number[]] = [[], []]
for (let round = 0; round < Number(values.rounds); round++) {
  const order = round % 2 === 0 ? [undefined, values.against] : [values.against, undefined]
  const results = new Map<string | undefined, readonly [number, number]>()
  for (const service of order) results.set(service, await throughput(service))
  const [ours = [], theirs = []] = [results.get(undefined), results.get(values.against)]
  for (const [i, list] of ratios.entries()) list.push((ours[i] ?? 0) / (theirs[i] ?? 1))
  console.log(
    `round ${round + 1}: ${ours.map(Math.round).join(' and ')} against ${theirs.map(Math.round).join(' and ')}`,
  )
}
for (const [i, name] of ['new pins', 'overwrites'].entries()) {
  const sorted = (ratios[i] ?? []).toSorted((a, b) => a - b).map((ratio) => ratio.toFixed(2))
  console.log(`${name}: median ratio ${sorted[sorted.length >> 1]}, from ${sorted[0]} to ${sorted.at(-1)}`)
}
