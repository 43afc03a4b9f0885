import { describe, expect, test } from 'vitest'
import { Intake, type StreamIntake } from '../../src/transport/intake.ts'

const limits = { peerBytesMax: 100, bytesMax: 250, peerStreamsMax: 3 }

/** One stream of a peer, and whether it was cut. */
function open(intake: Intake, peer: string): { stream: StreamIntake; cut: Error[] } {
  const cut: Error[] = []
  const stream = intake.open(peer, (why) => cut.push(why))
  if (stream === undefined) throw new Error(`${peer} has too many streams`)
  return { stream, cut }
}

describe('memory for requests', () => {
  test('one peer may take so much over all its streams: the stream that goes beyond is cut, and gives back what it took', () => {
    const intake = new Intake(limits)
    const [first, second] = [open(intake, 'a'), open(intake, 'a')]
    first.stream.arriving(60)
    second.stream.arriving(40)
    expect([first.cut, second.cut]).toEqual([[], []])
    second.stream.arriving(41)
    expect([first.cut.length, second.cut.length]).toEqual([0, 1])
    expect(intake.bytes).toBe(60)
    second.stream.arriving(10)
    expect(intake.bytes).toBe(60)
  })

  test('when all take too much, the peer that takes most is cut off, whoever asked for more', () => {
    const intake = new Intake(limits)
    const most = [open(intake, 'a'), open(intake, 'a')]
    const others = [open(intake, 'b'), open(intake, 'c')]
    for (const { stream } of most) stream.arriving(45)
    for (const { stream } of others) stream.arriving(80)
    others[0]?.stream.arriving(81)
    expect([...most, ...others].map(({ cut }) => cut.length)).toEqual([1, 1, 0, 0])
    expect(intake.bytes).toBe(161)
  })

  test('a request is held until it is answered, also when its stream is closed', async () => {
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

  test('a peer that comes back before its last stream is done with is still counted', () => {
    const intake = new Intake(limits)
    const before = open(intake, 'a')
    before.stream.cut(new Error('too much'))
    const back = open(intake, 'a')
    // The handler of the stream that was cut closes it, too.
    before.stream.close()
    const others = [open(intake, 'b'), open(intake, 'c')]
    back.stream.arriving(90)
    for (const { stream } of others) stream.arriving(81)
    expect([back, ...others].map(({ cut }) => cut.length)).toEqual([1, 0, 0])
  })

  test('a peer has so many streams at most, whatever the connection', () => {
    const intake = new Intake(limits)
    const streams = [open(intake, 'a'), open(intake, 'a'), open(intake, 'a')]
    expect(intake.open('a', () => {})).toBeUndefined()
    open(intake, 'b')
    streams[0]?.stream.close()
    open(intake, 'a')
  })
})
