import {
  type Clock,
  errorText,
  escapeControls,
  type LogFields,
  type Logger,
  type LogLevels,
  type NamedPeer,
  peerIdsIn,
  peerLabels,
} from '@cluster/interface'
import type { Bursts } from './bursts.ts'

const LEVELS = ['debug', 'info', 'warn', 'error', 'fatal'] as const
export type Level = (typeof LEVELS)[number]

/**
 * The accepted names of log levels. They are the names that the Go program accepts, plus `critical` and `notice`. The
 * Go program lists those two in its help but rejects them (docs/internals/go/cli.md#logs).
 */
const LEVEL_NAMES: Readonly<Record<string, Level>> = {
  debug: 'debug',
  info: 'info',
  notice: 'info',
  warn: 'warn',
  warning: 'warn',
  error: 'error',
  critical: 'error',
  dpanic: 'fatal',
  panic: 'fatal',
  fatal: 'fatal',
}

/**
 * Default levels for the log facilities (logger names) of libraries. With these defaults, libraries log nothing less
 * severe than an error.
 */
const QUIET: Readonly<Record<string, Level>> = {
  'libp2p-raft': 'fatal',
  libp2p: 'error',
  'p2p-gorpc': 'error',
  raftlib: 'error',
  swarm2: 'error',
}

export interface LevelRules {
  overall: Level
  facilities: ReadonlyMap<string, Level>
}

const DEFAULT_RULES: LevelRules = { overall: 'info', facilities: new Map(Object.entries(QUIET)) }

/**
 * Parses a level specification such as `info,cluster:debug`. If a facility is listed twice, the last level wins.
 * Unlisted facilities keep their level. Throws an error that names the invalid item.
 */
export function parseLevels(text: string, before: LevelRules = DEFAULT_RULES): LevelRules {
  let { overall } = before
  const facilities = new Map(before.facilities)
  for (const item of text.split(',').map((part) => part.trim())) {
    if (item === '') continue
    const parts = item.split(':')
    const name = parts.at(-1) ?? ''
    const level = name === '' ? 'info' : LEVEL_NAMES[name.toLowerCase()]
    if (parts.length > 2 || level === undefined) {
      throw new Error(
        `"${item}" is not a valid LEVEL or FACILITY:LEVEL; the levels are ${Object.keys(LEVEL_NAMES).join(', ')}`,
      )
    }
    if (parts.length === 1) overall = level
    else facilities.set(parts[0] ?? '', level)
  }
  return { overall, facilities }
}

/** The levels of all loggers of a program. */
export class Levels implements LogLevels {
  #rules: LevelRules

  constructor(rules: LevelRules) {
    this.#rules = rules
  }

  get text(): string {
    const { overall, facilities } = this.#rules
    return [overall, ...[...facilities].map(([facility, level]) => `${facility}:${level}`)].join()
  }

  change(text: string): void {
    this.#rules = parseLevels(text, this.#rules)
  }

  /** Replaces all rules, discarding earlier changes. */
  reset(rules: LevelRules): void {
    this.#rules = rules
  }

  /** Returns the index in `LEVELS` of the lowest level that is logged for a facility. */
  thresholdOf(facility: string): number {
    return LEVELS.indexOf(this.#rules.facilities.get(facility) ?? this.#rules.overall)
  }
}

export type LineFormat = 'plain' | 'color' | 'json'

/**
 * Reads the format from `GOLOG_LOG_FMT` or the older `IPFS_LOGGING_FMT`: `color`, `nocolor` or `json`. Defaults to
 * color on a terminal.
 */
export function lineFormat(env: Readonly<Record<string, string | undefined>>, isTerminal: boolean): LineFormat {
  const requested = env.GOLOG_LOG_FMT || env.IPFS_LOGGING_FMT || undefined
  if (requested === 'json') return 'json'
  return requested === 'color' || (requested === undefined && isTerminal) ? 'color' : 'plain'
}

const pad2 = (n: number): string => String(n).padStart(2, '0')

/** Formats a time in Go's layout `2006-01-02T15:04:05.000-0700`, with `Z` for UTC. */
export function formatTime(ms: number): string {
  const east = -new Date(ms).getTimezoneOffset()
  const text = new Date(ms + east * 60_000).toISOString()
  if (east === 0) return text
  const minutes = Math.abs(east)
  return `${text.slice(0, -1)}${east < 0 ? '-' : '+'}${pad2(Math.floor(minutes / 60))}${pad2(minutes % 60)}`
}

const COLORS: Readonly<Record<Level, number>> = { debug: 35, info: 34, warn: 33, error: 31, fatal: 31 }

/** JSON replacer for values that JSON cannot represent: bigints, errors, maps and sets. */
function plainValue(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString()
  if (value instanceof Error) return errorText(value)
  if (value instanceof Map) return Object.fromEntries(value)
  if (value instanceof Set) return [...value]
  return value
}

export interface LogSink {
  levels: Levels
  format: LineFormat
  clock: Pick<Clock, 'now'>
  /** Rate-limits repeated lines, except for facilities at debug level. If omitted, every line is written. */
  bursts?: Bursts
  write(line: string): void
  /** Changes the text of each line before it is written. */
  reword?: ((text: string) => string) | undefined
  peers?: () => readonly NamedPeer[]
}

/** Writes lines in Go's format: time, level, facility and message separated by tabs, then the fields as JSON. */
export class LineLogger implements Logger {
  readonly #sink: LogSink
  readonly #facility: string

  constructor(sink: LogSink, facility = 'service') {
    this.#sink = sink
    this.#facility = facility
  }

  get levels(): LogLevels {
    return this.#sink.levels
  }

  child(component: string): Logger {
    return new LineLogger(this.#sink, component)
  }

  /** Adds the field `peernames` to each line that mentions one of these peers, in all loggers of the sink. */
  namePeers(peers: () => readonly NamedPeer[]): void {
    this.#sink.peers = peers
  }

  debugEnabled(): boolean {
    return this.#sink.levels.thresholdOf(this.#facility) === 0
  }

  debug(text: string, fields?: LogFields): void {
    this.#log('debug', text, fields)
  }

  info(text: string, fields?: LogFields): void {
    this.#log('info', text, fields)
  }

  warn(text: string, fields?: LogFields): void {
    this.#log('warn', text, fields)
  }

  error(text: string, fields?: LogFields): void {
    this.#log('error', text, fields)
  }

  #log(level: Level, text: string, fields: LogFields | undefined): void {
    if (LEVELS.indexOf(level) < this.#sink.levels.thresholdOf(this.#facility)) return
    const { bursts } = this.#sink
    const summarize = (more: number) => this.#write(level, `${text}: similar lines suppressed`, { more })
    const isWritten = this.debugEnabled() || bursts?.admits(`${level} ${this.#facility} ${text}`, summarize) !== false
    if (isWritten) this.#write(level, text, level === 'debug' ? fields : this.#withPeerNames(text, fields))
  }

  #withPeerNames(text: string, fields: LogFields | undefined): LogFields | undefined {
    // A CID can look like a peer ID, and would make the line of every pin look up the peers.
    const ids = peerIdsIn(`${text} ${JSON.stringify({ ...fields, cid: undefined }, plainValue)}`)
    const peernames = ids.size === 0 ? [] : peerLabels(ids, this.#sink.peers?.() ?? [])
    return peernames.length === 0 ? fields : { ...fields, peernames }
  }

  #write(level: Level, original: string, fields: LogFields | undefined): void {
    const { format, clock, write, reword } = this.#sink
    const text = reword?.(original) ?? original
    const time = formatTime(clock.now())
    if (format === 'json') {
      const line = { level, ts: time, logger: this.#facility, msg: text, ...fields }
      write(`${escapeControls(JSON.stringify(line, plainValue))}\n`)
      return
    }
    const name = level.toUpperCase()
    const shown = format === 'color' ? `\u001b[${COLORS[level]}m${name}\u001b[0m` : name
    const tail = fields === undefined ? '' : `\t${JSON.stringify(fields, plainValue)}`
    write(`${time}\t${shown}\t${this.#facility}\t${escapeControls(text + tail)}\n`)
  }
}
