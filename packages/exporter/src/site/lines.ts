// Reads the lines of `_redirects` and `_headers`.
import { decodeLossy, notUtf8 } from '@cluster/runtime/text'

interface Line {
  /** From 1. */
  readonly number: number
  readonly indent: number
  /** Trimmed, and neither empty nor a comment. */
  readonly text: string
}

export interface Lines {
  readonly lines: readonly Line[]
  /** Includes empty lines and comments. */
  readonly count: number
  /** Set if the file is not text. */
  readonly notText: string | undefined
}

/** Takes UTF-8 or UTF-16, with any line ends. */
export function readLines(file: Uint8Array | string): Lines {
  const content = typeof file === 'string' ? file : decodeLossy(file)
  const all = content.split(/\r\n?|\n/)
  const lines = all.flatMap((line, index) =>
    /^\s*(#|$)/.test(line) ? [] : { number: index + 1, indent: line.search(/\S/), text: line.trim() },
  )
  return { lines, count: all.length, notText: content.includes('\0') ? notUtf8().message : undefined }
}

/** Returns what is wrong with a line that has bytes which could not be decoded. */
export const encodingProblem = (text: string): string | undefined =>
  text.includes('\ufffd') ? notUtf8().message : undefined
