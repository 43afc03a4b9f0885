/** Ports to the runtime environment. Programs use the real implementations, and tests use fakes. */

export interface AbortOptions {
  /** Cancels the call. The type excludes `undefined`, so that a port can pass its options on to `fetch` or libp2p. */
  signal?: AbortSignal
}

/** Who requested a change. */
export interface Requester {
  /** Undefined if the API has no authentication. */
  readonly user: string | undefined
  /** The IP address from which the request came, or the id of a peer. */
  readonly address: string | undefined
  /** A user's changes with the same group are one operation in the history. */
  readonly group?: string | undefined
}

export interface ChangeOptions extends AbortOptions {
  readonly by?: Requester
  /** Pinning a CID again keeps the timestamp of its pin, unless the depth changes or the pin was being replaced. */
  readonly keepsTimestamp?: boolean
  /** Pinning a CID again takes nothing from its pin, as after an upload. */
  readonly merges?: boolean
}

/** Components are started once, in dependency order, and stopped once, in reverse order. */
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
   * clock keeps the process alive only with `ref`, as in Node's `timers/promises`. Set it if a caller may be waiting
   * for the timer; periodic tasks leave it out, so that an idle component lets the process exit.
   */
  schedule(delayMs: number, run: () => void, options?: { readonly ref?: boolean }): Timer
}

export interface Random {
  /** Uniform in [0, 1). */
  next(): number
}

export type LogFields = Readonly<Record<string, unknown>>

/**
 * Messages are constant strings, with the data in fields and any error in the field `err`. Use `info` for events that
 * matter to operators, and `debug` for frequent ones.
 */
export interface Logger {
  child(component: string): Logger
  /** Whether debug logging is enabled. Check this before computing expensive fields. */
  debugEnabled(): boolean
  debug(text: string, fields?: LogFields): void
  info(text: string, fields?: LogFields): void
  warn(text: string, fields?: LogFields): void
  error(text: string, fields?: LogFields): void
  /** The log levels, which all child loggers share. Missing if the program cannot change them. */
  readonly levels?: LogLevels
}

/** Distributed tracing: reports the duration of a request's steps to a collector, across all peers involved. */
export interface Tracing {
  /**
   * Starts the trace of a request. All work that `run` starts belongs to the trace, until `end` is called.
   * `traceparent` is the header that continues a trace of the client (W3C Trace Context).
   */
  request(traceparent: string | undefined, run: (end: (name: string, fields: LogFields) => void) => void): void
  /**
   * Runs the work in a new span. Its parent span is `parent` if given, and otherwise the current span. If there is no
   * parent span, the work is not traced.
   */
  step<T>(
    name: string,
    run: () => Promise<T>,
    options?: { readonly parent?: string | undefined; readonly fields?: LogFields },
  ): Promise<T>
  /** The `traceparent` of the current span, for propagation to another process. Undefined if the work is not traced. */
  current(): string | undefined
}

/** The minimum log level, globally and per component. */
export interface LogLevels {
  /** In the syntax of `--loglevel`: `info,pintracker:debug`. */
  readonly text: string
  /** Changes the levels named in `text`. If `text` is invalid, throws and changes nothing. */
  change(text: string): void
}
