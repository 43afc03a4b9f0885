import { describe, expect, test } from 'vitest'
import { Progress, type Sent } from '../../src/core/progress.ts'

let lastId = 0
function send(peer: Progress, lastIndex: number, commit = 0): Sent {
  const sent: Sent = {
    id: ++lastId,
    prevIndex: peer.next - 1,
    lastIndex,
    commit,
    matchThen: peer.match,
    ageTicks: 0,
    expired: false,
  }
  peer.record(sent, 8)
  return sent
}

describe('progress of a peer', () => {
  test('probes with one append at a time until one matches, then pipelines', () => {
    const peer = new Progress('b', 10)
    const probe = send(peer, 12)
    expect(peer.hasRoom(3)).toBe(false)
    expect(peer.takeSent(probe.id)).toBe(probe)
    expect(peer.succeeded(probe)).toBe(true)
    expect(peer).toMatchObject({ state: 'replicate', match: 12, next: 13 })
    for (const last of [13, 14, 15]) {
      expect(peer.hasRoom(3)).toBe(true)
      send(peer, last)
    }
    expect(peer.hasRoom(3)).toBe(false)
    expect(peer.next).toBe(16)
  })

  test('probes a shorter log at its end', () => {
    const peer = new Progress('b', 100)
    const probe = send(peer, 105)
    peer.takeSent(probe.id)
    peer.conflicted(probe, 40, 1)
    expect(peer.next).toBe(41)
  })

  test('probes a conflicting log backwards in doubling steps, down to the in-memory base', () => {
    const peer = new Progress('b', 100)
    const asked: number[] = []
    for (let i = 0; i < 6; i++) {
      const probe = send(peer, peer.next - 1)
      asked.push(probe.prevIndex)
      peer.takeSent(probe.id)
      peer.conflicted(probe, 200, 81)
    }
    expect(asked).toEqual([99, 98, 96, 92, 84, 80])
    // The peer's log conflicts even at the start of the leader's in-memory log, so the peer needs a snapshot.
    expect(peer.next).toBe(80)
  })

  test('never probes below the match index', () => {
    const peer = new Progress('b', 11)
    const first = send(peer, 10)
    peer.takeSent(first.id)
    peer.succeeded(first)
    const lost = send(peer, 15)
    peer.takeSent(lost.id)
    peer.lost()
    expect(peer).toMatchObject({ state: 'probe', next: 11, match: 10, paused: true })
  })

  test('repeats a lost probe unchanged', () => {
    const peer = new Progress('b', 11)
    const probe = send(peer, 11)
    peer.takeSent(probe.id)
    peer.lost()
    expect(peer).toMatchObject({ state: 'probe', next: 11, match: 0, paused: true })
  })

  test('counts a success that arrives after the request expired', () => {
    const peer = new Progress('b', 1)
    const probe = send(peer, 5)
    peer.tick(2)
    peer.tick(2)
    expect(peer.paused).toBe(true)
    expect(peer.takeSent(probe.id)?.expired).toBe(true)
    peer.succeeded(probe)
    expect(peer).toMatchObject({ match: 5, state: 'replicate', paused: false })
  })

  test('keeps waiting for an in-flight snapshot regardless of earlier appends', () => {
    const peer = new Progress('b', 1)
    const probe = send(peer, 1)
    peer.takeSent(probe.id)
    peer.succeeded(probe)
    const early = send(peer, 3)
    peer.awaitSnapshot(77)
    for (let i = 0; i < 5; i++) peer.tick(2)
    expect(peer).toMatchObject({ state: 'snapshot', snapshotId: 77 })
    expect(peer.takeSent(early.id)?.expired).toBe(true)
    peer.succeeded(early)
    expect(peer).toMatchObject({ state: 'snapshot', match: 3 })
    expect(peer.hasRoom(4)).toBe(false)
  })

  test('eventually forgets old requests', () => {
    const peer = new Progress('b', 1)
    const first = send(peer, 1)
    for (let i = 0; i < 8; i++) send(peer, 1)
    expect(peer.takeSent(first.id)).toBeUndefined()
  })

  test('does not busy-loop when the first entry is rejected', () => {
    const peer = new Progress('b', 1)
    const probe = send(peer, 3)
    peer.takeSent(probe.id)
    peer.conflicted(probe, 0, 1)
    expect(peer.hasRoom(4)).toBe(false)
  })
})
