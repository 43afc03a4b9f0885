import { hash } from 'node:crypto'
import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { cidOf } from '../src/pins.ts'

const LINES_PER_WRITE = 5_000
const NUMBER_MASK = 2n ** 26n - 1n

/**
 * Writes a state export with the given number of pins, sorted by the start of the CID. Pin number N has the CID `cidOf('pin N')`. The
 * pins are allocated to `holder` if it is given, and otherwise to every peer.
 */
export async function writeState(file: string, pins: number, holder?: string): Promise<void> {
  // Each entry has the start of the digest in its high bits and N in its low bits. Ten million objects would take gigabytes.
  const order = new BigUint64Array(pins)
    .map((_, n) => (hash('sha256', `pin ${n}`, 'buffer').readBigUInt64BE() & ~NUMBER_MASK) | BigInt(n))
    .sort()
  const out = createWriteStream(file)
  for (let at = 0; at < pins; at += LINES_PER_WRITE) {
    const lines = Array.from(order.subarray(at, at + LINES_PER_WRITE), (entry) =>
      line(Number(entry & NUMBER_MASK), holder),
    )
    if (!out.write(lines.join(''))) await once(out, 'drain')
  }
  out.end()
  await once(out, 'finish')
}

const line = (n: number, holder: string | undefined): string => {
  const factor = holder === undefined ? -1 : 1
  return (
    `{"replication_factor_min":${factor},"replication_factor_max":${factor},` +
    `"name":"pin-${n}","mode":"recursive","shard_size":0,"user_allocations":null,"expire_at":"0001-01-01T00:00:00Z",` +
    `"metadata":null,"pin_update":null,"origins":[],"cid":"${cidOf(`pin ${n}`)}","type":"pin",` +
    `"allocations":${JSON.stringify(holder === undefined ? [] : [holder])},` +
    `"max_depth":-1,"reference":null,"timestamp":"2026-01-01T00:00:${String(n % 60).padStart(2, '0')}Z"}\n`
  )
}
