import { describe, expect, test } from 'vitest'
import { Intake, type StreamIntake } from '../../src/transport/intake.ts'

const limits = { peerBytesMax: 100, bytesMax: 250, peerStreamsMax: 3 }

/** Opens a stream for a peer, and records each error with which the stream is aborted. */
function open(intake: Intake, peer: string): { stream: StreamIntake; aborts: Error[] } {
  const aborts: Error[] = []
  const stream = intake.open(peer, (why) => aborts.push(why))
  if (stream === undefined) throw new Error(`${peer} has too many streams`)
  return { stream, aborts }
}

describe('memory for requests', () => {
  test('aborts the stream that exceeds the per-peer limit, and releases its bytes', () => {
    const intake = new Intake(limits)
    const [first, second] = [open(intake, 'a'), open(intake, 'a')]
    first.stream.arriving(60)
    second.stream.arriving(40)
    expect([first.aborts, second.aborts]).toEqual([[], []])
    second.stream.arriving(41)
    expect([first.aborts.length, second.aborts.length]).toEqual([0, 1])
    expect(intake.bytes).toBe(60)
    second.stream.arriving(10)
    expect(intake.bytes).toBe(60)
  })

  test('aborts the largest consumer at the global limit, whichever peer exceeded it', () => {
    const intake = new Intake(limits)
    const most = [open(intake, 'a'), open(intake, 'a')]
    const others = [open(intake, 'b'), open(intake, 'c')]
    for (const { stream } of most) stream.arriving(45)
    for (const { stream } of others) stream.arriving(80)
    others[0]?.stream.arriving(81)
    expect([...most, ...others].map(({ aborts }) => aborts.length)).toEqual([1, 1, 0, 0])
    expect(intake.bytes).toBe(161)
  })

  test('charges a request until its response, even if its stream closes', async () => {
    const intake = new Intake(limits)
    const { stream } = open(intake, 'a')
    const [answered, failed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    stream.hold(30, answered.promise)
    stream.hold(20, failed.promise)
    expect([stream.heldOfPeer, intake.bytes]).toEqual([50, 50])
    stream.close()
    expect(intake.bytes).toBe(50)
    answered.resolve()
    failed.reject(new Error('no answer'))
    await Promise.allSettled([answered.promise, failed.promise])
    expect(intake.bytes).toBe(0)
  })

  test('keeps counting a peer that reconnects before its last stream is cleaned up', () => {
    const intake = new Intake(limits)
    const before = open(intake, 'a')
    before.stream.abort(new Error('too much'))
    const back = open(intake, 'a')
    // The aborted stream's handler closes that stream late, after the peer has already reconnected.
    before.stream.close()
    const others = [open(intake, 'b'), open(intake, 'c')]
    back.stream.arriving(90)
    for (const { stream } of others) stream.arriving(81)
    expect([back, ...others].map(({ aborts }) => aborts.length)).toEqual([1, 0, 0])
  })

  test('limits the streams per peer across connections', () => {
    const intake = new Intake(limits)
    const streams = [open(intake, 'a'), open(intake, 'a'), open(intake, 'a')]
    expect(intake.open('a', () => {})).toBeUndefined()
    open(intake, 'b')
    streams[0]?.stream.close()
    open(intake, 'a')
  })
})
