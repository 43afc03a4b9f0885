import { eventually } from '@cluster/testkit'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { describe, expect, it } from 'vitest'
import { instanceAgent, onDuplicateIdentity } from '../src/index.ts'
import { startPeer, type TestPeer } from './hosts.ts'

const AGENT = 'ipfs-cluster-typescript/1.2.3'
const errorsOf = ({ logger }: TestPeer) => logger.lines.filter(({ level }) => level === 'error')

describe('two processes with one identity', () => {
  it('are reported with their locations by a member connected to both', async () => {
    const privateKey = await generateKeyPair('Ed25519')
    await using member = await startPeer()
    await using one = await startPeer({}, { privateKey, agentVersion: instanceAgent(AGENT) })
    await using copy = await startPeer({}, { privateKey, agentVersion: instanceAgent(AGENT) })
    for (const peer of [one, copy]) await peer.book.learn(member.addresses())
    await one.connections.connect(member.id)
    await copy.connections.connect(member.id)
    await eventually(() => expect(errorsOf(member)).toHaveLength(1))
    const [entry] = errorsOf(member)
    expect(entry?.text).toContain(`two processes run with the identity of ${one.id}`)
    for (const peer of [one, copy]) expect(entry?.text).toContain(peer.addresses()[0]?.split('/p2p/')[0])
  })

  it('the later one is told where the other runs, regardless of the connection order', async () => {
    const privateKey = await generateKeyPair('Ed25519')
    await using member = await startPeer()
    const now = Date.now()
    await using copy = await startPeer({}, { privateKey, agentVersion: instanceAgent(AGENT, now) })
    await using one = await startPeer({}, { privateKey, agentVersion: instanceAgent(AGENT, now - 60_000) })
    const told: string[] = []
    await onDuplicateIdentity(copy.host, (place) => told.push(`copy ${place}`))
    await onDuplicateIdentity(one.host, (place) => told.push(`one ${place}`))
    for (const peer of [copy, one]) await peer.book.learn(member.addresses())
    await copy.connections.connect(member.id)
    await one.connections.connect(member.id)
    await eventually(() => expect(told).toHaveLength(1))
    expect(told[0]).toMatch(/^copy /)
    expect(told[0]).toContain(one.addresses()[0]?.split('/p2p/')[0])
  })

  it('are not reported for two connections of one process, or for a restarted process', async () => {
    const privateKey = await generateKeyPair('Ed25519')
    await using member = await startPeer()
    const agentVersion = instanceAgent(AGENT)
    await using first = await startPeer({}, { privateKey, agentVersion })
    await first.book.learn(member.addresses())
    await first.connections.connect(member.id)
    const [address] = member.host.getMultiaddrs()
    if (!address) throw new Error('it listens')
    await first.host.dial(address, { force: true, signal: AbortSignal.timeout(2_000) })
    await eventually(() => expect(member.host.getConnections()).toHaveLength(2))
    await first.host.stop()
    await using second = await startPeer({}, { privateKey, agentVersion: instanceAgent(AGENT) })
    await second.book.learn(member.addresses())
    await second.connections.connect(member.id)
    await eventually(() => expect(member.connections.isConnected(first.id)).toBe(true))
    expect(errorsOf(member)).toEqual([])
  })
})
