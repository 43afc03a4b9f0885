import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { networkInterfaces } from 'node:os'
import { beforeEach } from 'vitest'

/** The mDNS multicast group. */
const GROUP = '224.0.0.251'
const TIMEOUT_MS = 2_000

/** Call at the top of a test file that needs multicast. Without it, the tests are skipped with a reason. */
export async function needsMulticast(): Promise<void> {
  const reason = await whyNoMulticast()
  if (reason !== undefined) beforeEach(({ skip }) => skip(`needs multicast: ${reason}`))
}

/**
 * Returns why multicast does not work on this machine, or undefined if it works. Sends a packet to the mDNS group over
 * a network interface, as Go and TypeScript peers do, and waits to receive it.
 */
async function whyNoMulticast(): Promise<string | undefined> {
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
  if (!interfaces.some(({ family, internal }) => family === 'IPv4' && !internal)) return 'no IPv4 network interface'
  const socket = createSocket({ type: 'udp4', reuseAddr: true })
  const failed = once(socket, 'error').then(([err]) => Promise.reject(err))
  try {
    socket.bind(0)
    await Promise.race([once(socket, 'listening'), failed])
    socket.addMembership(GROUP)
    socket.setMulticastLoopback(true)
    const received = once(socket, 'message', { signal: AbortSignal.timeout(TIMEOUT_MS) })
    socket.send('here', socket.address().port, GROUP)
    await Promise.race([received, failed])
    return undefined
  } catch (err) {
    return err instanceof Error ? err.message : String(err)
  } finally {
    socket.close()
  }
}
