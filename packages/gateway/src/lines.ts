// Reads the lines of `_redirects` and `_headers`.
import { decodeLossy } from '@cluster/interface'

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
  /** Set if the file looks like something else than a list of rules: what it is, and the fix. */
  readonly otherKind: string | undefined
}

const KINDS: readonly (readonly [start: RegExp, kind: string])[] = [
  [/^\[\[?[\w.]+\]/, 'TOML, as in netlify.toml'],
  [/^\{\\rtf/, 'rich text'],
  [/^\{[{%]/, 'a template'],
  [/^[[{]/, 'JSON'],
  [/^</, 'HTML or XML'],
  [/^---$/, 'YAML, or a template with front matter'],
  [/^(Rewrite[A-Z]|Redirect(Match)? |Header |Options |ErrorDocument )/, "Apache's configuration"],
  [/^(location |rewrite |server \{|add_header )/, "nginx's configuration"],
  [/^version https:\/\/git-lfs/, 'a Git LFS pointer'],
  [/^[\w./-]*_(redirects|headers)$/, 'a symbolic link that was checked out as text'],
]

/** Takes UTF-8 or UTF-16, with any line ends. Never fails: a file that is no text has no lines. */
export function readLines(file: Uint8Array | string): Lines {
  let content: string
  try {
    content = typeof file === 'string' ? file : decodeLossy(file)
  } catch (err) {
    if (!(err instanceof SyntaxError)) throw err
    return { lines: [], count: 0, otherKind: err.message }
  }
  const all = content.split(/\r\n?|\n/)
  const lines = all.flatMap((line, index) =>
    /^\s*(#|$)/.test(line) ? [] : { number: index + 1, indent: line.search(/\S/), text: line.trim() },
  )
  const kind = content.includes('\0') ? 'binary' : KINDS.find(([start]) => start.test(lines[0]?.text ?? ''))?.[1]
  return { lines, count: all.length, otherKind: kind && `the file is ${kind}: write its rules as plain lines of text` }
}

/** Returns what is wrong with a line that has bytes which could not be decoded. */
export const encodingProblem = (text: string): string | undefined =>
  text.includes('\ufffd') ? 'the text is in a legacy encoding such as Windows-1252: save it as UTF-8' : undefined
