import type { Clock, Timer } from '@cluster/interface'

const COUNT_BYTES = 6
/** A report has the numbers of bytes that the listener has written to the socket, and read from it. */
const REPORT_BYTES = 2 * COUNT_BYTES
/** Stands for the bytes that a paused reader has read, since it awaits none. */
const ALL = 2 ** (8 * COUNT_BYTES) - 1
export const REPORT_MS = 5_000
/** So many reports in a row, with bytes on their way and none arriving, show a stall. */
const STALLED_REPORTS = 6

export interface ProgressDeps {
  readonly clock: Clock
  isPaused(): boolean
  onStall(err: Error): void
}

/**
 * Notices a socket that is open but delivers nothing, as behind some firewalls. libp2p's pings take another connection,
 * and a call may be silent for any time. So the listener reports its counts over libp2p, and the dialer compares them.
 */
export class SocketProgress {
  written = 0
  read = 0
  readonly #deps: ProgressDeps
  #timer: Timer | undefined
  #input = Buffer.alloc(0)
  #arrived = 0
  #stalledReports = 0

  constructor(deps: ProgressDeps) {
    this.#deps = deps
  }

  /** For the listener. `send` returns false for as long as the dialer has not answered on the socket. */
  report(send: (report: Buffer) => boolean): void {
    this.#timer = this.#deps.clock.schedule(REPORT_MS, () => {
      this.report(send)
      const report = Buffer.alloc(REPORT_BYTES)
      report.writeUIntBE(this.written, 0, COUNT_BYTES)
      report.writeUIntBE(this.#awaitsAfter, COUNT_BYTES, COUNT_BYTES)
      this.#count(!send(report))
    })
  }

  /** For the dialer: takes the next bytes of the reports. */
  compare(bytes: Uint8Array): void {
    this.#input = Buffer.concat([this.#input, bytes])
    for (; this.#input.length >= REPORT_BYTES; this.#input = this.#input.subarray(REPORT_BYTES)) {
      const written = this.#input.readUIntBE(0, COUNT_BYTES)
      const read = this.#input.readUIntBE(COUNT_BYTES, COUNT_BYTES)
      const arrived = this.read + read
      this.#count(arrived === this.#arrived && (written > this.#awaitsAfter || this.written > read))
      this.#arrived = arrived
    }
  }

  stop(): void {
    this.#timer?.cancel()
  }

  get #awaitsAfter(): number {
    return this.#deps.isPaused() ? ALL : this.read
  }

  #count(isStalled: boolean): void {
    this.#stalledReports = isStalled ? this.#stalledReports + 1 : 0
    if (this.#stalledReports === STALLED_REPORTS)
      this.#deps.onStall(
        new Error(`the TLS connection has delivered nothing for ${(STALLED_REPORTS * REPORT_MS) / 1000} s`),
      )
  }
}
