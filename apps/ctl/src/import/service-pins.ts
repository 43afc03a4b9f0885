import { type CidText, errorText, type Pin } from '@cluster/interface'
import type { Read } from '@cluster/pinset/import-plan'
import { THE_SOURCE } from '@cluster/pinset/import-plan'
import { textValues, toPin } from './exported-pins.ts'
import { fieldsOf, type RemoteSource } from './remote-source.ts'

/** The largest page that the IPFS Pinning Services API allows. */
const PAGE = 1_000
const LIST_QUERY = `/pins?status=queued,pinning,pinned&limit=${PAGE}`

/** Yields the pins of a pinning service, newest first. Pins that failed at the service are omitted. */
export async function* servicePins(service: RemoteSource): AsyncGenerator<Read<Pin>> {
  /**
   * The request IDs of the pins on the previous page. Consecutive pages overlap, so these IDs are used to skip
   * duplicates.
   */
  let known: ReadonlySet<unknown> = new Set()
  let read = 0
  let total: number | undefined
  for (let query = LIST_QUERY; ;) {
    const { count, results } = fieldsOf(await service.json('GET', query))
    if (!Array.isArray(results))
      throw service.fail('the response is not a list of pins: use the base URL, without /pins')
    total ??= Number(count)
    const page = results.map(fieldsOf)
    const fresh = page.filter(({ requestid }) => !known.has(requestid))
    for (const { pin } of fresh) yield readPin(pin, `pin ${++read}`)
    if (page.length < PAGE && Number(count) <= page.length) break
    if (fresh.length === 0)
      throw service.fail(`more than ${PAGE} pins have the same creation time, so the listing cannot be paginated`)
    query = `${LIST_QUERY}&before=${encodeURIComponent(endOf(page, service))}`
    known = new Set(page.map(({ requestid }) => requestid))
  }
  if (read < total)
    yield { at: THE_SOURCE, cid: undefined, why: `the service reports ${total} pins, but listed only ${read}` }
}

/** Checks whether a pinning service has a CID. */
export async function serviceHas(service: RemoteSource, cid: CidText): Promise<boolean> {
  const { results } = fieldsOf(await service.json('GET', `${LIST_QUERY}&cid=${cid}`))
  if (!Array.isArray(results)) throw service.fail(`the response for ${cid} is not a list of pins`)
  const pins = results.map((result) => readPin(fieldsOf(result).pin, ''))
  if (pins.some((pin) => 'value' in pin && pin.value.cid === cid)) return true
  if (pins.length === 0) return false
  throw service.fail(
    `a lookup of ${cid} returned pins of other CIDs, so it is unknown whether the service still pins that CID`,
  )
}

/**
 * Returns the `before` timestamp for the next page: one millisecond after the oldest pin on this page. The pages
 * overlap on purpose, because services may round timestamps.
 */
function endOf(page: readonly Record<string, unknown>[], service: RemoteSource): string {
  const times = page.map(({ created }) => Date.parse(String(created)))
  if (!times.every((time, i) => i === 0 || time <= (times[i - 1] ?? 0)))
    throw service.fail(
      'the service does not list the newest pins first, so the listing cannot be paginated. If it is a cluster, use --from cluster',
    )
  return new Date((times.at(-1) ?? 0) + 1).toISOString()
}

function readPin(value: unknown, at: string): Read<Pin> {
  const { cid, name, origins, meta } = fieldsOf(value)
  try {
    return { at, value: toPin({ cid, name, origins, metadata: textValues(meta) }) }
  } catch (err) {
    return { at, cid: String(cid), why: errorText(err) }
  }
}
