/** What all parts need from the machine. A program uses the real ones, and tests use virtual ones. */

export interface AbortOptions {
  signal?: AbortSignal
}

/** Who has asked for a change. This is only for the log. */
export interface Requester {
  /** Undefined where an API has no users. */
  readonly user: string | undefined
  /** The IP address from which the request came, or the id of a peer. */
  readonly address: string | undefined
}

export interface ChangeOptions extends AbortOptions {
  readonly by?: Requester
}

/** Parts are started once, in the order in which they depend on each other, and stopped once, in the opposite order. */
export interface Startable {
  start(): Promise<void>
  stop(): Promise<void>
}

export interface Timer {
  cancel(): void
}

export interface Clock {
  /** Wall clock, milliseconds since the unix epoch. For timestamps only: it may jump. */
  now(): number
  /** Milliseconds since an arbitrary start, never going backwards. For durations and deadlines. */
  monotonic(): number
  /**
   * Calls `run` once, after `delayMs`. If that is 0 or less, it is called as soon as possible. The timer of a real
   * clock does not keep the process running.
   */
  schedule(delayMs: number, run: () => void): Timer
}

export interface Random {
  /** Uniform in [0, 1). */
  next(): number
}

export type LogFields = Readonly<Record<string, unknown>>

/**
 * The text is constant, and the data is in fields. An error is in the field `err`. The level `info` is for what
 * operators can use, and `debug` for everything that happens often.
 */
export interface Logger {
  child(component: string): Logger
  /** Whether debug lines are written. Ask this before you compute expensive fields. */
  debugEnabled(): boolean
  debug(text: string, fields?: LogFields): void
  info(text: string, fields?: LogFields): void
  warn(text: string, fields?: LogFields): void
  error(text: string, fields?: LogFields): void
  /** The log levels, which all child loggers share. Missing if the program cannot change them. */
  readonly levels?: LogLevels
}

/** Tells a collector how long the steps of a request take, on all peers that have a part in it. */
export interface Tracing {
  /**
   * Starts the trace of a request. All work that `run` starts belongs to the trace, until `end` is called.
   * `traceparent` is the header that continues a trace of the client (W3C Trace Context).
   */
  request(traceparent: string | undefined, run: (end: (name: string, fields: LogFields) => void) => void): void
  /** Runs a step of `parent`, or else of the step that runs now. Without either, the work runs untraced. */
  step<T>(
    name: string,
    run: () => Promise<T>,
    options?: { readonly parent?: string | undefined; readonly fields?: LogFields },
  ): Promise<T>
  /** The `traceparent` of the step that runs now, to go on with in another process. Undefined if the work is not traced. */
  current(): string | undefined
}

/** From which level on lines are written. */
export interface LogLevels {
  /** As the flag `--loglevel` takes it: `info,pintracker:debug`. */
  readonly text: string
  /** Changes the levels that the text names. Throws if the text is not valid, and then changes nothing. */
  change(text: string): void
}
