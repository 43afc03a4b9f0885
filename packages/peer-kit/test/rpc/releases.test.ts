import { ClusterError, type PeerId } from '@cluster/interface'
import { MemoryFiles, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { goMembers, lacking, withReleases } from '../../src/rpc/fallbacks.ts'
import { MemberReleases } from '../../src/rpc/member-releases.ts'
import type { PeerClient } from '../../src/rpc/rpc-remote-peers.ts'
import { createRemotePeers } from '../../src/rpc/rpc-remote-peers.ts'

const GO = { 'PinTracker.Status': { status: 0 } }
const FIRST = { ...GO, 'Consensus.ClusterID': 'id' }
const later = (...features: string[]) => ({ ...FIRST, 'Consensus.Features': features })
/** The replies of each release to the methods that it has. */
const REPLIES: Record<string, Record<string, unknown>> = {
  go: GO,
  '0.0.0': FIRST,
  '1.2.0': later('accounts', 'accounts-v2-held', 'site-takedowns'),
  '1.3.0': later('accounts', 'accounts-v2', 'site-takedowns', 'pull-blocks'),
  '2.0.0': later('accounts', 'accounts-v2-held', 'site-takedowns', 'pull-blocks', 'accounts-v3'),
  '2.0.0-new': later('accounts', 'accounts-v2', 'site-takedowns', 'pull-blocks', 'accounts-v3', 'new-data'),
}

function diskWith(peers: Record<PeerId, string>): MemoryFiles {
  const disk = new MemoryFiles()
  disk.texts.set('peer-releases.json', JSON.stringify({ peers }))
  return disk
}

/** A peer whose other members are `a`, `b` and `c`. Those in `running` are connected. */
async function start(running: Record<PeerId, string>, disk = new MemoryFiles()) {
  const calls: string[] = []
  const state = { isStarting: false, delay: Promise.resolve(), known: {} as Record<PeerId, string> }
  const call = async (peer: PeerId, name: string) => {
    calls.push(`${peer} ${name}`)
    const release = running[peer]
    await state.delay
    if (release === undefined) throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
    if (name === 'Cluster.RecordedRelease') return state.known[peer]
    const replies = REPLIES[release] ?? {}
    if (!(name in replies)) throw lacking(name)
    if (state.isStarting && name !== 'Consensus.Features') throw new ClusterError('STARTING', {})
    return replies[name]
  }
  let onConnect = (_peer: PeerId) => {}
  const clock = new VirtualClock()
  const bare = createRemotePeers({ call, isOurs: () => true } as unknown as PeerClient)
  const releases = new MemberReleases({
    remote: bare,
    self: 'self',
    isConnected: (peer) => peer in running,
    connections: {
      onConnect(listener) {
        onConnect = listener
        return () => {}
      },
    },
    clock,
    logger: new MemoryLogger(),
  })
  const remote = withReleases(bare, releases)
  const members = ['self', 'a', 'b', 'c']
  const peerSet = { storagePeers: () => members, isTrusted: (peer: PeerId) => members.includes(peer) }
  await releases.open(peerSet, disk)
  const connect = async (peer: PeerId, release: string) => {
    running[peer] = release
    onConnect(peer)
    await settle()
  }
  return { remote, releases, calls, state, connect, members, deps: { self: 'self', peerSet, remote, clock } }
}

it.each(Object.keys(REPLIES))('recognizes %s, also while it is starting', async (release) => {
  const kind = ['0.0.0', '1.2.0', '1.3.0'].includes(release) ? 'old' : release
  const { remote, state } = await start({ a: release, b: release })
  expect(await remote.releaseOf('a')).toBe(kind)
  state.isStarting = true
  expect(await remote.releaseOf('b')).toBe(kind)
})

it('asks a member once per connection, and so notices a downgrade and an upgrade', async () => {
  const { remote, calls, connect } = await start({})
  for (const release of ['2.0.0', 'go', '2.0.0-new'] as const) {
    await connect('a', release)
    calls.length = 0
    expect([await remote.releaseOf('a'), calls]).toEqual([release, []])
  }
})

it('discards an answer that was on its way when the member connected again', async () => {
  const { remote, state, connect } = await start({})
  const { promise, resolve } = Promise.withResolvers<void>()
  state.delay = promise
  await connect('a', '1.2.0')
  state.delay = Promise.resolve()
  await connect('a', 'go')
  resolve()
  await settle()
  expect(await remote.releaseOf('a')).toBe('go')
})

it('knows a member that is down after a restart, without a call, but asks one that is up', async () => {
  const disk = new MemoryFiles()
  const before = await start({}, disk)
  for (const peer of ['a', 'b']) await before.connect(peer, '2.0.0')
  const { remote, calls } = await start({ b: 'go' }, disk)
  expect([await remote.accountsVersion('a'), calls]).toEqual([3, []])
  expect(await remote.accountsVersion('b')).toBe(0)
})

it('neither asks nor saves a stranger, until it is a member', async () => {
  const disk = new MemoryFiles()
  const { remote, releases, calls, connect, members } = await start({}, disk)
  await connect('d', '2.0.0')
  expect(calls).toEqual([])
  await remote.releaseOf('d')
  await settle()
  expect(disk.texts.get('peer-releases.json')).toBe('{"peers":{}}\n')
  members.push('d')
  releases.refresh()
  await settle()
  expect(disk.texts.get('peer-releases.json')).toBe('{"peers":{"d":"2.0.0"}}\n')
})

it('drops the record of a member of 1.3.0 at the start, even if no other record changes', async () => {
  const disk = diskWith({ a: '2.0.0', b: '1.3.0' })
  await start({}, disk)
  expect(disk.texts.get('peer-releases.json')).toBe('{"peers":{"a":"2.0.0"}}\n')
})

it('takes the oldest release that the others have recorded for a member that it has never met', async () => {
  const { remote, state } = await start({ a: '2.0.0', b: '2.0.0' })
  await expect(remote.releaseOf('c')).rejects.toMatchObject({ code: 'PEER_UNREACHABLE' })
  state.known = { a: '2.0.0-new', b: '2.0.0' }
  expect(await remote.releaseOf('c')).toBe('2.0.0')
})

it('uses the record of a connected member that does not respond', async () => {
  const { remote, state, deps } = await start({ a: '2.0.0-new' }, diskWith({ a: '2.0.0' }))
  state.delay = new Promise(() => {})
  const release = remote.releaseOf('a')
  await deps.clock.advance(3_000)
  expect(await release).toBe('2.0.0')
})

it('names the Go members, also if they are down, and leaves out unknown ones', async () => {
  const { deps } = await start({ a: '1.2.0' }, diskWith({ b: 'go' }))
  expect(await goMembers(deps, {})).toEqual(['b'])
})
