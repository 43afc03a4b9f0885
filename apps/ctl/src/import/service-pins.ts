import { type CidText, errorText, type Pin } from '@cluster/interface'
import { type Read, toPin } from './exported-pins.ts'
import { fieldsOf, type Place } from './place.ts'
import { THE_SOURCE } from './progress.ts'

/** The largest page that the IPFS Pinning Services API allows. */
const PAGE = 1_000
const WANTED = `/pins?status=queued,pinning,pinned&limit=${PAGE}`

/** Yields the pins of a pinning service, the newest first. Pins that have failed at the service are left out. */
export async function* servicePins(service: Place): AsyncGenerator<Read<Pin>> {
  /** The ids on the last page. The next page begins with some of them. */
  let known: ReadonlySet<unknown> = new Set()
  let read = 0
  let total: number | undefined
  for (let query = WANTED; ; ) {
    const { count, results } = fieldsOf(await service.json('GET', query))
    if (!Array.isArray(results)) throw service.fail('the answer is no list of pins: name the address before /pins')
    total ??= Number(count)
    const page = results.map(fieldsOf)
    const fresh = page.filter(({ requestid }) => !known.has(requestid))
    for (const { pin } of fresh) yield readPin(pin, `pin ${++read}`)
    if (page.length < PAGE && Number(count) <= page.length) break
    if (fresh.length === 0) throw service.fail(`more than ${PAGE} pins have the same time, of which it gives no more`)
    query = `${WANTED}&before=${encodeURIComponent(endOf(page, service))}`
    known = new Set(page.map(({ requestid }) => requestid))
  }
  if (read < total)
    yield { at: THE_SOURCE, cid: undefined, why: `it counts ${total} pins, but has listed only ${read}` }
}

/** Asks a pinning service about one CID. */
export async function serviceHas(service: Place, cid: CidText): Promise<boolean> {
  const { results } = fieldsOf(await service.json('GET', `${WANTED}&cid=${cid}`))
  if (!Array.isArray(results)) throw service.fail(`the answer about ${cid} is no list of pins`)
  const pins = results.map((result) => readPin(fieldsOf(result).pin, ''))
  if (pins.some((pin) => 'value' in pin && pin.value.cid === cid)) return true
  if (pins.length === 0) return false
  throw service.fail(`asked about ${cid}, it lists other pins, so it cannot confirm a removal`)
}

/** The millisecond after the oldest pin of a page: services may have rounded the times of others. */
function endOf(page: readonly Record<string, unknown>[], service: Place): string {
  const times = page.map(({ created }) => Date.parse(String(created)))
  if (!times.every((time, i) => i === 0 || time <= (times[i - 1] ?? 0)))
    throw service.fail(
      'it does not give the newest pins first, so that they cannot be read page by page. If it is a cluster, use --from cluster',
    )
  return new Date((times.at(-1) ?? 0) + 1).toISOString()
}

function readPin(value: unknown, at: string): Read<Pin> {
  const { cid, name, origins, meta } = fieldsOf(value)
  try {
    return { at, value: toPin({ cid, name, origins, metadata: meta }) }
  } catch (err) {
    return { at, cid: String(cid), why: errorText(err) }
  }
}
