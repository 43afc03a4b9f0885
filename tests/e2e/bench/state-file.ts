import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { cidOf } from '../src/pins.ts'

const LINES_PER_WRITE = 5_000

/**
 * Writes a state export with the given number of pins, sorted by CID. Pin number N has the CID `cidOf('pin N')`. The
 * pins are allocated to `holder` if it is given, and otherwise to every peer.
 */
export async function writeState(file: string, pins: number, holder?: string): Promise<void> {
  const digests = Array.from({ length: pins }, (_, n) => ({
    n,
    digest: createHash('sha256').update(`pin ${n}`).digest(),
  }))
  digests.sort((a, b) => Buffer.compare(a.digest, b.digest))
  const out = createWriteStream(file)
  for (let at = 0; at < pins; at += LINES_PER_WRITE) {
    const lines = digests.slice(at, at + LINES_PER_WRITE).map(({ n }) => line(n, holder))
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
