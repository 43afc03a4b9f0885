import { backupTrailerOf, ClusterError, errorText, ObjectReader, type Pin, storedPinJson } from '@cluster/interface'
import { decodePinRecord, encodePinRecord } from './pin-record.ts'
import { parsePinLine, pinFromJson } from './read-pin-json.ts'

/** Values that every imported pin gets, instead of those in its text. */
export type PinOverrides = Partial<Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax' | 'allocations'>>

export interface PinTextOptions {
  /** Names the input in errors. */
  readonly file: string
  readonly overrides?: PinOverrides
  /** Refuses pins that are too large to be replicated, backed up or unpinned. */
  readonly limitsSize?: boolean
}

/** Bytes. With JSON escapes a pin can be six times as long, and must still fit into a line of a backup. */
const RECORD_MAX = 2 * 1024 * 1024
/** The limit of a map in a log entry. */
const METADATA_KEYS_MAX = 65_536

function checkSize({ metadata }: Pin, { length }: Uint8Array): void {
  const keys = Object.keys(metadata).length
  if (length > RECORD_MAX || keys > METADATA_KEYS_MAX)
    throw new RangeError(
      `the pin has ${length} bytes and ${keys} metadata keys, but the maximum is ${RECORD_MAX} bytes and ${METADATA_KEYS_MAX} keys: shorten its metadata`,
    )
}

/**
 * Reads pins as JSON objects, one a line or in another layout, piece by piece, and passes over the last line of a backup. Throws DATA_DAMAGED with the file, the
 * place and the fault.
 */
export class PinTextReader {
  readonly #objects = new ObjectReader(parsePinLine)
  readonly #options: PinTextOptions

  constructor(options: PinTextOptions) {
    this.#options = options
  }

  /** The records of the pins that end in this chunk. */
  read(chunk: Uint8Array): readonly Uint8Array[] {
    this.#objects.push(chunk)
    return this.#records()
  }

  /** To be called after the last chunk. Gives the records of the rest. */
  end(): readonly Uint8Array[] {
    this.#objects.end()
    return this.#records()
  }

  #records(): readonly Uint8Array[] {
    const { file, overrides, limitsSize } = this.#options
    const records: Uint8Array[] = []
    try {
      for (let value = this.#objects.next(); value !== undefined; value = this.#objects.next()) {
        if (backupTrailerOf(value) !== undefined) continue
        const pin = { ...pinFromJson(value), ...overrides }
        const record = encodePinRecord(pin)
        if (limitsSize) checkSize(pin, record)
        records.push(record)
      }
    } catch (err) {
      const { line, offset } = this.#objects
      throw new ClusterError('DATA_DAMAGED', { file, offset, why: `line ${line}: ${errorText(err)}` }, { cause: err })
    }
    return records
  }
}

/** A line for each record, as `PinTextReader` reads them. */
export const pinLines = (records: readonly Uint8Array[]): string =>
  records.map((record) => `${storedPinJson(decodePinRecord(record))}\n`).join('')
