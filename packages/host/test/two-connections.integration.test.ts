import { eventually } from '@cluster/testkit'
import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it } from 'vitest'
import { HostPubSub } from '../src/index.ts'
import { startPeer, type TestPeer } from './hosts.ts'

const gossipOf = ({ host }: TestPeer) => {
  const pubsub = new HostPubSub(host)
  const heard: string[] = []
  pubsub.subscribe('t', (data) => heard.push(new TextDecoder().decode(data)))
  return { heard, tell: (text: string) => pubsub.publish('t', new TextEncoder().encode(text)) }
}

/** Counts the connections on which a peer has completed the identify protocol. */
const identifiedBy = ({ host }: TestPeer): (() => number) => {
  const connections = new Set<string>()
  host.addEventListener('peer:identify', ({ detail }) => void connections.add(detail.connection.id))
  return () => connections.size
}

const dial = (from: TestPeer, to: TestPeer) => from.host.dial(to.addresses().map(multiaddr), { force: true })

describe('a peer with two connections', () => {
  it('is reached over the newest one, since the first may be dead after an address change', async () => {
    await using a = await startPeer()
    await using b = await startPeer()
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      await dial(from, to)
      await eventually(() =>
        expect(a.host.getConnections().at(-1)?.direction).toBe(from === a ? 'outbound' : 'inbound'),
      )
    }
    expect((await a.connections.connect(b.id)).direction).toBe('inbound')
    expect((await b.connections.connect(a.id)).direction).toBe('outbound')
  })

  it.each(['outbound', 'inbound'])('still exchanges gossip after the first one (%s) closes', async (direction) => {
    await using a = await startPeer()
    await using b = await startPeer()
    // Disable identify push. A push shortly after startup would restore gossip by itself, and the test would pass even
    // if `renewGossip` did not work.
    for (const { host } of [a, b]) await host.unhandle('/ipfs/id/push/1.0.0')
    const [ours, theirs] = [gossipOf(a), gossipOf(b)]
    const expectBoth = async (word: string) =>
      eventually(async () => {
        await Promise.all([ours.tell(`a ${word}`), theirs.tell(`b ${word}`)])
        expect(theirs.heard).toContain(`a ${word}`)
        expect(ours.heard).toContain(`b ${word}`)
      })
    const identified = [a, b].map(identifiedBy)
    const [from, to] = direction === 'outbound' ? [a, b] : [b, a]
    await dial(from, to)
    await expectBoth('with one')
    await dial(to, from)
    await eventually(() => expect(identified.map((count) => count())).toEqual([2, 2]))
    a.host.getConnections()[0]?.abort(new Error('the network has changed'))
    await expectBoth('with the other')
  })
})
