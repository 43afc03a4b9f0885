import { PUBLIC_BACKUPS, pinOf } from '@cluster/interface'
import { eventually } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'

const PRIVATE = /this cluster is private, but the IPFS node of .* serves strangers/

async function create(node: 'public' | 'private'): Promise<LibraryPeer> {
  const peer = await LibraryPeer.create()
  peer.ipfs.refusesStrangers = node === 'private'
  return peer
}

async function restartAsPublic(peer: LibraryPeer): Promise<void> {
  await peer.stop()
  peer.ipfs.refusesStrangers = false
  await peer.start()
}

function inPeerset(...peers: LibraryPeer[]): void {
  const initPeerset = peers.map(({ address }) => address)
  for (const peer of peers) peer.options = { ...peer.options, initPeerset }
}

const allow = ({ running }: LibraryPeer) => running.cluster.pin(pinOf(PUBLIC_BACKUPS.cid))
const upload = ({ running }: LibraryPeer) => Array.fromAsync(running.cluster.add('diary'))

describe('a private cluster without backups', () => {
  it('lets a public peer neither join nor be added, until that is allowed', async () => {
    const [member, joiner, waiting] = [await create('private'), await create('public'), await create('public')]
    const { cluster, session, context, internals } = await member.start()
    await upload(member)
    const bootstrap = [member.address]
    await expect(joiner.start({ bootstrap })).rejects.toThrow(PRIVATE)
    await joiner.stop()
    // This peer is never added, so its start fails when the test stops it.
    const started = waiting.start({ initPeerset: bootstrap }).catch(() => undefined)
    await context?.network.book.learn([waiting.address])
    await eventually(async () => void (await internals.backupGuard.nodes.ask(waiting.id)))
    await expect(cluster.peerAdd(waiting.id)).rejects.toThrow(PRIVATE)
    await waiting.stop()
    await started
    expect(session.peers.storagePeers()).toEqual([member.id])
    await allow(member)
    await joiner.start({ bootstrap })
    expect(session.peers.storagePeers()).toHaveLength(2)
  })

  it('starts none of the public peers of its fixed peerset, which are no precedent for each other', async () => {
    const members = [await create('private'), await create('private'), await create('private')] as const
    const late = [await create('public'), await create('public')] as const
    inPeerset(...members, ...late)
    await Promise.all(members.map((peer) => peer.start()))
    await upload(members[0])
    for (const peer of [...late, ...late]) {
      await expect(peer.start()).rejects.toThrow(PRIVATE)
      await peer.stop()
      expect(peer.ipfs.pinned.size).toBe(0)
    }
    await allow(members[0])
    await late[0].start()
  })

  it('does not start a member that returns with a public node, with or without its log', async () => {
    const [first, , third] = await LibraryPeer.three()
    await expect(restartAsPublic(third)).rejects.toThrow(PRIVATE)
    await third.stop()
    third.wipe('raft')
    for (const _ of [1, 2]) await expect(restartAsPublic(third)).rejects.toThrow(PRIVATE)
    await allow(first)
    await restartAsPublic(third)
  })

  it('does not start its only peer with a public node', async () => {
    const peer = await create('private')
    await peer.start()
    await upload(peer)
    await expect(restartAsPublic(peer)).rejects.toThrow(PRIVATE)
  })
})

describe('a cluster that has a public node', () => {
  async function mixed() {
    const [open, ...closed] = [await create('public'), await create('private'), await create('private')] as const
    await open.start()
    for (const peer of closed) await peer.start({ bootstrap: [open.address] })
    for (const { running } of closed)
      await eventually(() => expect(running.internals.backupGuard.nodes.recorded(open.id)).toBe('public'))
    return { open, member: closed[0] }
  }

  it('admits another through a private member, even while the first is down', async () => {
    const { open, member } = await mixed()
    await open.stop()
    expect(await member.running.internals.backupGuard.isPrivate()).toBe(false)
    await (await create('public')).start({ bootstrap: [member.address] })
  })

  it('takes that member back after it has lost its log', async () => {
    const { open, member } = await mixed()
    await open.stop()
    open.wipe('raft')
    await open.start({ bootstrap: [member.address] })
  })

  it('can be founded by public peers alone', async () => {
    const peers = [await create('public'), await create('public'), await create('public')]
    inPeerset(...peers)
    await Promise.all(peers.map((peer) => peer.start()))
  })
})
