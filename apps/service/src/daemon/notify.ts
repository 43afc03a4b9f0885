import { closeSync } from 'node:fs'
import { constants } from 'node:os'
import { getSystemErrorName } from 'node:util'
import { type Clock, errorText, type Logger } from '@cluster/interface'
import { pause } from '@cluster/runtime'

// From Linux's socket.h and un.h.
const AF_UNIX = 1
const SOCK_DGRAM = 2
const MSG_DONTWAIT = 0x40
const PATH_BYTES_MAX = 108

/** While a machine boots, systemd's queue can be full. */
const RETRY_MS = 100

export interface NotifyOptions {
  readonly env: Readonly<Record<string, string | undefined>>
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
}

/**
 * Tells systemd that the peer is ready, if its unit has `Type=notify`. By default, systemd accepts that only from the
 * main process. Node has no Unix datagram sockets, so this calls libc. A failure is logged.
 */
export async function notifyReady({ env, clock, logger, signal }: NotifyOptions): Promise<void> {
  const socket = env.NOTIFY_SOCKET
  if (!socket || process.platform !== 'linux') return
  const report = (err: unknown, fix: string) =>
    logger.error(
      `cannot tell systemd at NOTIFY_SOCKET=${socket} that this peer is ready, so it will stop the peer after its start ` +
        `timeout: ${errorText(err)}. Fix: ${fix}, or set Type=exec in the unit`,
    )
  const send = await loadSender().catch((err: unknown) =>
    report(err, 'install this program again, with the optional dependency koffi'),
  )
  if (!send) return
  try {
    // MAINPID is for a unit that starts the peer through a script, with `NotifyAccess=all`.
    while (!send(addressOf(socket), `READY=1\nMAINPID=${process.pid}`)) await pause(clock, RETRY_MS, signal)
  } catch (err) {
    if (!signal.aborted) report(err, 'give this process access to that socket')
  }
}

/** Returns a `sockaddr_un`. An abstract name starts with `@`, and every byte of its address counts. */
function addressOf(socket: string): Buffer {
  const path = Buffer.from(socket.replace(/^@/, '\0'))
  if (path.length > PATH_BYTES_MAX) throw new Error(`the address is longer than ${PATH_BYTES_MAX} bytes`)
  return Buffer.concat([new Uint8Array(Uint16Array.of(AF_UNIX).buffer), path])
}

/** Returns a function that sends one datagram. That function returns false if the receiver's queue is full. */
async function loadSender(): Promise<(address: Buffer, text: string) => boolean> {
  const koffi = await import('koffi')
  const libc = koffi.load(null)
  const socket = libc.func('int socket(int, int, int)')
  const sendto = libc.func('intptr_t sendto(int, const void *, size_t, int, const void *, uint32_t)')
  const failure = (call: string) => new Error(`${call} failed with ${getSystemErrorName(-koffi.errno())}`)
  return (address, text) => {
    const message = Buffer.from(text)
    const fd: number = socket(AF_UNIX, SOCK_DGRAM, 0)
    if (fd < 0) throw failure('socket')
    try {
      if (sendto(fd, message, message.length, MSG_DONTWAIT, address, address.length) >= 0) return true
      if (koffi.errno() === constants.errno.EAGAIN) return false
      throw failure('sendto')
    } finally {
      closeSync(fd)
    }
  }
}
