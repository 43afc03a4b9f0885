import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CidSet } from '@cluster/pinset'
import { isMissing, syncPath, writeDurably } from '@cluster/runtime/files'
import type { VerifiedStore } from './verified.ts'

const TIME_BYTES = 8

/** Stores the list in `verified-blocks`, in the data directory of the pinset. */
export function verifiedFile(folder: string): VerifiedStore {
  const file = join(folder, 'verified-blocks')
  return {
    async take() {
      const data = await readFile(file).catch((err: unknown) => (isMissing(err) ? undefined : Promise.reject(err)))
      if (data === undefined) return undefined
      await rm(file)
      await syncPath(folder)
      if (data.length < TIME_BYTES) throw new Error(`${file} is truncated`)
      return { since: data.readDoubleLE(), keys: CidSet.fromBytes(data.subarray(TIME_BYTES)) }
    },
    write({ since, keys }) {
      const time = Buffer.alloc(TIME_BYTES)
      time.writeDoubleLE(since)
      return writeDurably(file, Buffer.concat([time, keys.toBytes()]))
    },
  }
}
