// biome-ignore-all lint/style/noRestrictedImports: reads exports

import { ClusterError, errorText, ownPinOf, type Pin, storedPinJson } from '@cluster/interface'
import { backupTrailerOf, isAccountLine } from '@cluster/runtime/backup-format'
import { ObjectReader, type ReadObject } from '@cluster/runtime/text'
import { decodePinRecord, encodePinRecord } from './pin-record.ts'
import { parsePinLine, pinFromJson } from './read-pin-json.ts'

/** Values that override those of every imported pin. */
export type PinOverrides = Partial<Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax' | 'allocations'>>

export interface PinTextOptions {
  /** The name of the input, for error messages. */
  readonly file: string
  readonly overrides?: PinOverrides | undefined
  /** Reject pins that are too large to be replicated, backed up or unpinned. */
  readonly limitsSize?: boolean
  /** Also yields the lines of accounts, as JSON, for `accountLineOf`. By default they are skipped. */
  readonly withAccounts?: boolean
}

/**
 * Maximum size of a pin record in bytes. JSON escaping can make a pin six times as long, and the result must still fit
 * within the maximum line length of a backup.
 */
const RECORD_MAX = 2 * 1024 * 1024
/** Maximum number of metadata keys per pin. A log entry cannot contain a larger map. */
const METADATA_KEYS_MAX = 65_536

function checkSize({ metadata }: Pin, { length }: Uint8Array): void {
  const keys = Object.keys(metadata).length
  if (length > RECORD_MAX || keys > METADATA_KEYS_MAX)
    throw new RangeError(
      `the pin has ${length} bytes and ${keys} metadata keys, but the maximum is ${RECORD_MAX} bytes and ${METADATA_KEYS_MAX} keys: shorten its metadata`,
    )
}

const overridden = (pin: Pin, overrides: PinOverrides = {}): Pin =>
  Object.keys(overrides).length === 0 ? pin : { ...(ownPinOf(pin) ?? pin), ...overrides }

/**
 * Incrementally parses pins from JSON objects, one per line or in any other layout, and skips a backup's trailer line.
 * Throws DATA_DAMAGED with the file, position and cause.
 */
export class PinTextReader {
  readonly #objects = new ObjectReader({ parse: parsePinLine })
  readonly #options: PinTextOptions

  constructor(options: PinTextOptions) {
    this.#options = options
  }

  /** Parses the next chunk of input, and returns the records of the pins that this chunk completes. */
  read(chunk: Uint8Array): readonly Uint8Array[] {
    return this.#records(this.#objects.push(chunk))
  }

  /** Call this after the last chunk. Returns the remaining records. */
  end(): readonly Uint8Array[] {
    return this.#records(this.#objects.end())
  }

  #records(objects: Iterable<ReadObject>): readonly Uint8Array[] {
    const { file, overrides, limitsSize, withAccounts } = this.#options
    const records: Uint8Array[] = []
    for (const object of objects) {
      try {
        if ('error' in object) throw new SyntaxError(object.error)
        const { value } = object
        if (backupTrailerOf(value) !== undefined) continue
        if (isAccountLine(value)) {
          if (withAccounts) records.push(Buffer.from(JSON.stringify(value)))
          continue
        }
        const pin = overridden(pinFromJson(value), overrides)
        const record = encodePinRecord(pin)
        if (limitsSize) checkSize(pin, record)
        records.push(record)
      } catch (err) {
        const { line, offset } = object
        throw new ClusterError('DATA_DAMAGED', { file, offset, why: `line ${line}: ${errorText(err)}` }, { cause: err })
      }
    }
    return records
  }
}

/** The account, token or request in a record from `PinTextReader`. Undefined for a pin, which never starts with `{`. */
export const accountLineOf = (record: Uint8Array): unknown =>
  record[0] === 0x7b ? JSON.parse(Buffer.from(record).toString()) : undefined

/** Formats records as JSON lines, which `PinTextReader` can read. */
export const pinLines = (records: readonly Uint8Array[]): string =>
  records.map((record) => `${storedPinJson(decodePinRecord(record))}\n`).join('')
