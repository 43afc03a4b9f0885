import { type CidText, isObject, PinType, TrackerStatus } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { inParallel } from '@cluster/runtime/parallel'
import { ClientError, EXIT } from './client-error.ts'
import { escapeForTerminal } from './format/escape.ts'
import { countOf } from './format/human.ts'
import { jsonObjects, toPin } from './import/exported-pins.ts'
import { StatusLine } from './status-line.ts'
import { poll, realStopwatch, timedOut, waitForStatus } from './wait.ts'

const CONCURRENCY = 8
const DOING = 'waiting for the content'

/** Undefined for an account, a token or a request. The pin of a request has its own line. */
const pinIn = (line: unknown) => (isObject(line) && 'cid' in line ? toPin(line) : undefined)

/** Throws ClientError if the pin fails, and status 404 if it is not in the pinset. */
async function waitForPin(client: RestClient, cid: CidText, msLeft: () => number): Promise<void> {
  const pin = await poll(msLeft(), realStopwatch, (signal) => client.allocation(cid, { signal }))
  const { type, allocations, replicationFactorMin: minimum } = pin
  // The shards have their own lines in the backup.
  if (type === PinType.meta) return
  if (allocations.length < minimum)
    throw new ClientError(DOING, `it needs ${minimum} peers: add peers, or use --rmin and --rmax`)
  const status: RestClient['status'] = async (_, options) => {
    const info = await client.status(cid, options)
    // A request that fails leaves the pinset, and would be awaited forever.
    if (info.peerMap.values().every((peer) => peer.status === TrackerStatus.unpinned))
      await client.allocation(cid, { signal: options?.signal })
    return info
  }
  await waitForStatus({ status }, { cid, target: 'pinned', minimum, timeoutMs: msLeft() })
}

/**
 * Waits until the content of a backup is replicated, including the pins that an earlier run has restored. Only the
 * `skipped` CIDs may be missing from the pinset. Lists the pins that fail, and then throws ClientError.
 */
export async function waitForContent(
  client: RestClient,
  backup: AsyncIterable<Uint8Array>,
  { skipped, timeoutMs }: { readonly skipped: ReadonlySet<CidText>; readonly timeoutMs: number },
): Promise<void> {
  const end = realStopwatch.elapsed() + timeoutMs
  // Every request gets a minimum time, so none may start after the end, or a long backup would never time out.
  const msLeft = () => {
    if (timeoutMs === 0) return 0
    const left = end - realStopwatch.elapsed()
    if (left <= 0) throw timedOut()
    return left
  }
  const line = new StatusLine()
  let [pinned, failed] = [0, 0]
  await inParallel(jsonObjects(backup, pinIn), CONCURRENCY, async (read) => {
    if ('why' in read) throw new ClientError('reading the backup', escapeForTerminal(`${read.at}: ${read.why}`))
    if (read.value === undefined) return
    const { cid, type } = read.value
    // A restore skips the parts of sharded content together with its root.
    const isPart = type !== PinType.data && type !== PinType.meta
    line.show(`${DOING}: ${pinned} pinned`)
    try {
      await waitForPin(client, cid, msLeft)
      pinned++
    } catch (err) {
      if (err instanceof ClientError && err.exitCode === EXIT.waitTimeout) {
        const progress = `the pinset is restored, but ${escapeForTerminal(cid)} is not known to be replicated yet (${pinned} pinned)`
        const fix = `the peers keep trying. Follow that pin with "pin explain", and all of them with "health"`
        throw new ClientError(DOING, `${err.message}: ${progress}. Fix: ${fix}`, err.exitCode)
      }
      const isAbsent = err instanceof RestError && err.status === 404
      if (isAbsent && (isPart || skipped.has(cid))) return
      if (!isAbsent && !(err instanceof ClientError)) throw err
      failed++
      line.clear()
      const why = isAbsent ? 'It is not in the pinset: pin it again' : err.message.split('\n').at(-1)
      process.stderr.write(`${escapeForTerminal(`${cid} is not replicated. ${why}`)}\n`)
    }
  }).finally(() => line.clear())
  if (failed === 0) return
  const fix = 'remove the cause, run "recover", and check "health". Another restore would revert later changes'
  throw new ClientError(DOING, `the pinset is restored, but not the content of ${countOf(failed, 'pin')}. Fix: ${fix}`)
}
