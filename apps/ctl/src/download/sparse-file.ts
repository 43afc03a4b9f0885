import { closeSync, fsyncSync, ftruncateSync, writeSync } from 'node:fs'

/** The usual block of a file system, which is the smallest hole. */
const BLOCK = 4096
const ZEROS = Buffer.alloc(BLOCK)

/** The first byte decides for nearly all blocks of a dense file. */
const isZero = (data: Uint8Array, start: number, end: number): boolean =>
  data[start] === 0 && ZEROS.compare(data, start, end, 0, end - start) === 0

/** Appends to an open file, and seeks over blocks of zeros, which become holes. */
export class SparseFile {
  readonly #fd: number
  #length: number
  /** The size on disk, which lacks the zeros at the end. */
  #written: number

  constructor(fd: number, length = 0) {
    this.#fd = fd
    this.#length = this.#written = length
  }

  append(data: Uint8Array): void {
    let unwritten = 0
    for (let start = 0; start < data.length;) {
      const end = Math.min(data.length, start + BLOCK - ((this.#length + start) % BLOCK))
      if (isZero(data, start, end)) {
        this.#write(data, unwritten, start)
        unwritten = end
      }
      start = end
    }
    this.#write(data, unwritten, data.length)
    this.#length += data.length
  }

  get length(): number {
    return this.#length
  }

  /** Closes the file, also if it throws. Without `keepsLastZeros`, the block in which they begin is cut off too. */
  close({ keepsLastZeros, flushes }: { readonly keepsLastZeros: boolean; readonly flushes: boolean }): void {
    try {
      const size = keepsLastZeros ? this.#length : Math.max(this.#written - BLOCK, 0)
      if (size !== this.#written) ftruncateSync(this.#fd, size)
      if (flushes) fsyncSync(this.#fd)
    } finally {
      closeSync(this.#fd)
    }
  }

  #write(data: Uint8Array, start: number, end: number): void {
    for (let at = start; at < end;) {
      at += writeSync(this.#fd, data, at, end - at, this.#length + at)
      this.#written = this.#length + at
    }
  }
}
