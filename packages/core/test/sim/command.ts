import { type ClusterApi, errorText } from '@cluster/interface'
import type { Host } from './host.ts'
import { isBug, MINUTE, type World } from './world.ts'

export type Work<T> = (api: ClusterApi, options: { readonly signal: AbortSignal }) => Promise<T>

/** The longest that the simulated operator waits for a command. */
const COMMAND_TIMEOUT_MS = 6 * MINUTE

/**
 * Sends a request to a peer, and interrupts it after `limitMs` like Ctrl-C. Returns undefined if it fails or is
 * interrupted, or the peer exits.
 */
export async function request<T>(
  world: World,
  { api, process, name }: Host,
  label: string,
  work: Work<T>,
  limitMs = COMMAND_TIMEOUT_MS,
): Promise<{ readonly value: T } | undefined> {
  if (api === undefined || process === undefined) return undefined
  const interrupt = new AbortController()
  const timer = process.endpoint.clock.schedule(limitMs, () => interrupt.abort(new Error('interrupted')))
  const ended = process.ended.promise.then(() => Promise.reject(new Error('the peer has exited')))
  try {
    return { value: await Promise.race([work(api, { signal: interrupt.signal }), ended]) }
  } catch (err) {
    if (isBug(err)) world.violate('failure', `${label} throws ${err.stack}`)
    if (interrupt.signal.aborted) world.count('interruptions')
    world.trace(`< ${label} through ${name} fails: ${errorText(err)}`)
    return undefined
  } finally {
    timer.cancel()
  }
}

/** Consumes the progress stream of a command, and returns the last item. */
export async function follow<T>(
  progress: AsyncIterable<readonly T[]> | undefined,
  onItem: (item: T) => void = () => {},
): Promise<T | undefined> {
  if (progress === undefined) throw new TypeError('the cluster lacks this command')
  let last: T | undefined
  for await (const items of progress) for (last of items) onItem(last)
  return last
}
