import { backupTrailerOf, ClusterError, errorText, ObjectReader, type Pin, storedPinJson } from '@cluster/interface'
import { decodePinRecord, encodePinRecord } from './pin-record.ts'
import { parsePinLine, pinFromJson } from './read-pin-json.ts'

/** Values that every imported pin gets, instead of those in its text. */
export type PinOverrides = Partial<Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax' | 'allocations'>>

export interface PinTextOptions {
  /** Names the input in errors. */
  readonly file: string
  readonly overrides?: PinOverrides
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
    const { file, overrides } = this.#options
    const records: Uint8Array[] = []
    try {
      for (let value = this.#objects.next(); value !== undefined; value = this.#objects.next()) {
        if (backupTrailerOf(value) === undefined) records.push(encodePinRecord({ ...pinFromJson(value), ...overrides }))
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
