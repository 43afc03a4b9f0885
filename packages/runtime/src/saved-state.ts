import type { Schema } from './read-json.ts'

/** The small JSON files of a directory. See `jsonFilesIn`. */
export interface JsonFiles {
  /** Returns undefined if the file does not exist. Throws DISK_FAILED, DATA_DAMAGED. */
  read<T>(name: string, schema: Schema<T>): Promise<T | undefined>
  /** Replaces the file atomically and durably. Throws DISK_FAILED. */
  write(name: string, text: string): Promise<void>
}

/** A value that outlasts a restart in a JSON file. Without `files`, nothing is saved. Its owner handles the errors. */
export class SavedState<T> {
  readonly #files: JsonFiles | undefined
  readonly #name: string
  readonly #schema: Schema<T>
  /** Undefined if the content of the file is unknown. */
  #saved: string | undefined
  #latest: string | undefined
  #writing = Promise.resolve()

  constructor(files: JsonFiles | undefined, name: string, schema: Schema<T>) {
    this.#files = files
    this.#name = name
    this.#schema = schema
  }

  /** Throws DISK_FAILED, DATA_DAMAGED. */
  async read<Default extends T | undefined>(ifMissing: Default): Promise<T | Default> {
    const value = (await this.#files?.read(this.#name, this.#schema)) ?? ifMissing
    this.#saved = JSON.stringify(value)
    return value
  }

  /**
   * Resolves when the file has this value or a later one. An unchanged value is not written, and of the values that
   * arrive during a write only the last is. Throws DISK_FAILED.
   */
  write(value: T): Promise<void> {
    this.#latest = JSON.stringify(value)
    const flush = async () => {
      const text = this.#latest
      if (text === this.#saved) return
      // A write that fails may have replaced the file.
      this.#saved = undefined
      await this.#files?.write(this.#name, `${text}\n`)
      this.#saved = text
    }
    this.#writing = this.#writing.then(flush, flush)
    return this.#writing
  }

  /** Waits for the writes in progress. Their callers get their errors. */
  settled(): Promise<void> {
    return this.#writing.catch(() => undefined)
  }
}
