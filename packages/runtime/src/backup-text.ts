/** Recognizes a piece of a backup. Gateways refuse to serve one, and `publish` refuses to upload one. */

const NEWLINE = 0x0a
const CLOSING_BRACE = 0x7d

/** The patterns are matched against this much of a line. They must match the backups of every release. */
const HEAD_BYTES = 512
const PIN = /^\{"replication_factor_min":-?\d+,"replication_factor_max":-?\d+,"name":"/
const TRAILER = /^\{"backup":\{"format":\d+,.*"pins":\d+,"sha256":"/
const ACCOUNT = /^\{"(account|token|request)":\{/
const LINE_STARTS = ['replication_factor_min', 'backup', 'account', 'token', 'request'].map((key) => `{"${key}":`)

type LineKind = 'pin' | 'account' | 'trailer'

/** This much of nothing but pins is no quotation. Chunkers cut larger chunks by default. */
const PINS_BYTES_MIN = 64 << 10

/** Throws unless the value is an account, a token or a request. */
type ParseAccount = (line: unknown) => unknown

/** Whether the text is part of a backup and nothing else. Without `parseAccount`, only pins and the trailer count. */
export function isBackupText(text: Buffer, parseAccount?: ParseAccount): boolean {
  const { length } = text
  const kinds = new Set<LineKind>()
  let start = 0
  for (let end = text.indexOf(NEWLINE); end >= 0; end = text.indexOf(NEWLINE, start)) {
    const line = text.subarray(start, end)
    const kind = kindOfLine(line, parseAccount)
    if (kind !== undefined) kinds.add(kind)
    else if (start > 0 || !isEndOfLine(line)) return false
    start = end + 1
  }
  if (kinds.has('trailer')) return start === length
  const rest = text.toString('latin1', start, start + HEAD_BYTES)
  if (!LINE_STARTS.some((each) => each.startsWith(rest.slice(0, each.length)))) return false
  return kinds.has('account') || (kinds.has('pin') && length >= PINS_BYTES_MIN)
}

/** A chunk may start within a line. What is left of that line is never valid JSON, unlike the line of a log. */
const isEndOfLine = (line: Buffer): boolean =>
  line.length === 0 || (line.at(-1) === CLOSING_BRACE && !succeeds(() => JSON.parse(line.toString())))

function kindOfLine(line: Buffer, parseAccount: ParseAccount | undefined): LineKind | undefined {
  const head = line.toString('latin1', 0, HEAD_BYTES)
  if (PIN.test(head)) return 'pin'
  if (TRAILER.test(head)) return 'trailer'
  // Other JSON lines, such as access logs, start with the same keys.
  return parseAccount && ACCOUNT.test(head) && succeeds(() => parseAccount(JSON.parse(line.toString())))
    ? 'account'
    : undefined
}

function succeeds(parse: () => unknown): boolean {
  try {
    parse()
    return true
  } catch {
    // The caller does not need the reason.
    return false
  }
}
