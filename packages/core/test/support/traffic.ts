import { pinOf } from '@cluster/interface'
import type { PeerClient } from '@cluster/peer-kit/rpc'
import { peerMethods } from '@cluster/peer-kit/rpc'
import type { Method } from '@cluster/rpc'
import { cidOf } from '@cluster/testkit'
import { peerIdAt, World } from './world.ts'

/** The RPCs of all peers together, except for metrics. `bytes` are the encoded arguments and replies, unframed. */
export interface Traffic {
  calls: number
  bytes: number
}

const LISTED_PINS = 20
const onTwo = (name: string) =>
  pinOf(cidOf(name), { replicationFactorMin: 2, replicationFactorMax: 2, userAllocations: [peerIdAt(1), peerIdAt(2)] })

/** Runs each kind of request and background work once in a cluster of `peers`, and counts the RPCs that it causes. */
export async function measureTraffic(peers: number) {
  let traffic: Traffic = { calls: 0, bytes: 0 }
  const tap = (client: PeerClient) => counting(client, () => traffic)
  const world = await World.start(peers, {}, [], { tap })
  const { cluster } = world.first
  const wait = (seconds: number) => world.clock.advance(seconds * 1_000)
  const measure = async (work: () => Promise<unknown>): Promise<Traffic> => {
    traffic = { calls: 0, bytes: 0 }
    await work()
    return { ...traffic }
  }
  const request = (work: () => Promise<unknown>) => measure(() => world.run(work()))
  try {
    await wait(1)
    for (let n = 0; n < LISTED_PINS; n++) await cluster.pin(onTwo(`pin ${n}`))
    await wait(30)
    return {
      'idle for 15 s': await measure(() => wait(15)),
      'a pin with two replicas, and 30 s': await measure(() => cluster.pin(onTwo('new')).then(() => wait(30))),
      status: await request(() => cluster.status(cidOf('new'))),
      'status of all pins': await request(() => Array.fromAsync(cluster.statusAll(0))),
      recover: await request(() => cluster.recover(cidOf('new'))),
      'pin explain': await request(() => cluster.explain(cidOf('new'))),
      overview: await request(() => cluster.overview()),
      'peers ls': await request(() => Array.fromAsync(cluster.peers())),
      'health graph': await request(() => cluster.connectGraph()),
      'a join, and 30 s': await measure(() => world.join({ tap }).then(() => wait(30))),
    }
  } finally {
    await world.stop()
  }
}

function counting(client: PeerClient, current: () => Traffic): PeerClient {
  const count = (name: keyof typeof peerMethods, part: 'arg' | 'reply', value: unknown) => {
    const method: Method = peerMethods[name]
    if (method.kind !== 'closed') current().bytes += method[part].encode(value).length
  }
  return {
    ...client,
    async call(peer, name, arg, options) {
      if (name.endsWith('Metrics')) return client.call(peer, name, arg, options)
      current().calls++
      count(name, 'arg', arg)
      const reply = await client.call(peer, name, arg, options)
      count(name, 'reply', reply)
      return reply
    },
    async *stream(peer, name, args, options) {
      current().calls++
      if (Array.isArray(args)) for (const arg of args) count(name, 'arg', arg)
      for await (const reply of client.stream(peer, name, args, options)) {
        count(name, 'reply', reply)
        yield reply
      }
    },
  }
}
