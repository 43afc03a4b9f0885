import { randomUUID } from 'node:crypto'
import { closeSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MemoryLogger, needs, VirtualClock } from '@cluster/testkit'
import koffi from 'koffi'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { notifyReady } from '../src/daemon/notify.ts'

const [AF_UNIX, SOCK_DGRAM, SOL_SOCKET, SO_PASSCRED, MSG_DONTWAIT] = [1, 2, 1, 16, 0x40]
const READY = { pid: process.pid, text: `READY=1\nMAINPID=${process.pid}` }

/** Listens as systemd does. Returns a function that takes the next message, with the sender that the kernel reports. */
function listen(name: string) {
  const libc = koffi.load(null)
  const fd: number = libc.func('int socket(int, int, int)')(AF_UNIX, SOCK_DGRAM, 0)
  onTestFinished(async () => {
    closeSync(fd)
    if (name.startsWith('/')) await rm(name)
  })
  const address = Buffer.concat([Buffer.of(AF_UNIX, 0), Buffer.from(name.replace(/^@/, '\0'))])
  libc.func('int setsockopt(int, int, int, void *, uint32_t)')(fd, SOL_SOCKET, SO_PASSCRED, Int32Array.of(1), 4)
  expect(libc.func('int bind(int, void *, uint32_t)')(fd, address, address.length)).toBe(0)
  const [recv, recvmsg] = [libc.func('int recv(int, void *, size_t, int)'), libc.func('int recvmsg(int, void *, int)')]
  return () => {
    const [text, control, MSG_PEEK] = [Buffer.alloc(256), Buffer.alloc(32), 2]
    const length = recv(fd, text, text.length, MSG_DONTWAIT | MSG_PEEK)
    if (length < 0) return undefined
    // A 64-bit `msghdr` with only a control buffer, which receives a `cmsghdr` of 16 bytes and then the process ID.
    recvmsg(fd, BigUint64Array.of(0n, 0n, 0n, 0n, koffi.address(control), 32n, 0n), MSG_DONTWAIT)
    return { pid: control.readInt32LE(16), text: text.toString('utf8', 0, length) }
  }
}

function notify(socket: string | undefined, clock = new VirtualClock()) {
  const logger = new MemoryLogger()
  const done = notifyReady({ env: { NOTIFY_SOCKET: socket }, clock, logger, signal: new AbortController().signal })
  return done.then(() => logger.lines.map(({ text }) => text))
}

describe('the notification of systemd', needs('Linux', process.platform === 'linux'), () => {
  it.each([
    ['a path', join(tmpdir(), `notify-${randomUUID()}`)],
    ['an abstract name', `@notify-${randomUUID()}`],
  ])("comes from the peer's own process, to %s", async (_, socket) => {
    const receive = listen(socket)
    expect(await notify(socket)).toEqual([])
    expect([receive(), receive()]).toEqual([READY, undefined])
  })

  it('waits while the queue is full', async () => {
    const [socket, clock] = [`@notify-${randomUUID()}`, new VirtualClock()]
    const receive = listen(socket)
    const waiting = Promise.withResolvers<'full'>()
    const schedule = clock.schedule.bind(clock)
    vi.spyOn(clock, 'schedule').mockImplementation((...args) => {
      waiting.resolve('full')
      return schedule(...args)
    })
    let last = notify(socket, clock)
    while ((await Promise.race([last, waiting.promise])) !== 'full') last = notify(socket, clock)
    while (receive());
    await clock.advance(100)
    expect([await last, receive()]).toEqual([[], READY])
  })

  it.each([
    [join(tmpdir(), `notify-${randomUUID()}`), 'ENOENT'],
    [`@notify-${randomUUID()}`, 'ECONNREFUSED'],
    [`@${'n'.repeat(108)}`, 'longer than 108 bytes'],
  ])('logs a failure with its cause and the fix (%#)', async (socket, cause) => {
    expect(await notify(socket)).toEqual([expect.stringMatching(`NOTIFY_SOCKET=${socket} .*${cause}\\. Fix: `)])
  })

  it('needs the native module only under systemd', async () => {
    vi.doMock('koffi', () => Promise.reject(new Error('missing')))
    onTestFinished(() => vi.doUnmock('koffi'))
    expect(await notify(undefined)).toEqual([])
    expect(await notify('@unused')).toEqual([expect.stringContaining('with the optional dependency koffi')])
  })
})
