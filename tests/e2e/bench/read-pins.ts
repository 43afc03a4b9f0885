/** Reads back the pins that a benchmark has written or imported. */

import { createReadStream } from 'node:fs'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { checkRecords, eventually } from '@cluster/testkit'
import { cidOf } from '../src/pins.ts'

/** A follower applies a pin after the acknowledgement, and a crdt peer may first have to sync. */
const REPLICATED_WITHIN_MS = 120_000

type Peers = readonly { readonly restUrl: string }[]

interface ListedPin {
  readonly cid: string
  readonly name: string
  readonly replication_factor_min: number
}

async function* pinsIn(input: Readable): AsyncGenerator<ListedPin> {
  using _ = { [Symbol.dispose]: () => void input.destroy() }
  for await (const line of createInterface({ input })) yield JSON.parse(line)
}

async function* pinsOf(url: string, authorization?: string): AsyncGenerator<ListedPin> {
  const response = await fetch(`${url}/allocations`, { headers: authorization ? { authorization } : {} })
  if (!response.ok) throw new Error(`cannot read back ${response.url}: ${response.status} ${await response.text()}`)
  yield* pinsIn(Readable.from(response.body ?? []))
}

/** The pin requests that a cluster has received. They are only listed during a measurement, and parsed afterwards. */
export class WrittenPins {
  readonly #paths: string[] = []

  /** Notes and returns the path or URL of a request: `/pins/CID?OPTIONS`. A later one for the same CID replaces it. */
  note(path: string): string {
    this.#paths.push(path)
    return path
  }

  /** Throws unless every peer lists each pin with its name and replication factor. Other pins are ignored. */
  async check(peers: Peers, options: { authorization?: string; timeoutMs?: number } = {}): Promise<void> {
    const { authorization, timeoutMs = REPLICATED_WITHIN_MS } = options
    const written = [...new Map(this.#paths.map(requestedBy).map((pin) => [pin.cid, pin])).values()]
    const numbers = new Map(written.map(({ cid }, n) => [cid, n]))
    async function* read(url: string) {
      for await (const { cid, name, replication_factor_min: factor } of pinsOf(url, authorization)) {
        const n = numbers.get(cid)
        // The default factor depends on the implementation.
        if (n !== undefined) yield [n, { cid, name, factor: written[n]?.factor && factor }] as const
      }
    }
    for (const { restUrl } of peers) {
      const check = () => checkRecords(restUrl, { count: written.length, at: (n) => written[n] }, read(restUrl))
      await eventually(check, { timeoutMs, intervalMs: Math.min(timeoutMs, 1_000) })
    }
  }
}

function requestedBy(path: string) {
  const { pathname, searchParams: query } = new URL(path, 'http://bench')
  const factor = Number(query.get('replication-min')) || undefined
  return { cid: pathname.slice('/pins/'.length), name: query.get('name') ?? '', factor }
}

async function checkState(where: string, count: number, pins: AsyncIterable<ListedPin>): Promise<void> {
  async function* read() {
    for await (const { cid, name } of pins) if (name.startsWith('pin-')) yield [Number(name.slice(4)), cid] as const
  }
  await checkRecords(where, { count, at: (n) => cidOf(`pin ${n}`) }, read())
}

/** Throws unless every peer lists the pins of `writeState`. Pins with other names are ignored. */
export async function checkImported(peers: Peers, count: number): Promise<void> {
  for (const { restUrl } of peers) await checkState(restUrl, count, pinsOf(restUrl))
}

/** Throws unless the file has the pins of `writeState`. */
export const checkExported = (file: string, count: number): Promise<void> =>
  checkState(file, count, pinsIn(createReadStream(file)))
