import { createWriteStream, type WriteStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { type Clock, errorText, type Logger, type Timer } from '@cluster/interface'

/** Maximum buffered bytes. Further lines are dropped, so that a slow disk cannot exhaust memory. */
const MAX_BUFFERED = 1024 * 1024
/** Delay before reopening the file after a write error, such as a full disk. */
const REOPEN_MS = 10_000
/**
 * Minimum interval between two checks of whether the file has been rotated. The check only runs when something is
 * written.
 */
const CHECK_INTERVAL_MS = 1_000

/**
 * An append-only log file that tolerates being renamed, deleted or truncated at any time, as by logrotate. It reopens
 * the path on its own, without needing a signal.
 */
export class RotatedFile {
  readonly #path: string
  readonly #clock: Clock
  readonly #logger: Logger
  #out: WriteStream
  /** Inode of the open file. Undefined while it is being opened. */
  #inode: number | undefined
  #checkedAt = 0
  #reopening: Timer | undefined

  private constructor(path: string, clock: Clock, logger: Logger) {
    this.#path = path
    this.#clock = clock
    this.#logger = logger
    this.#out = this.#open()
  }

  /** Throws if the file cannot be opened. */
  static async open(path: string, clock: Clock, logger: Logger): Promise<RotatedFile> {
    const file = new RotatedFile(path, clock, logger)
    await new Promise<void>((resolve, reject) => file.#out.once('open', () => resolve()).once('error', reject))
    file.#reopenOnError()
    return file
  }

  write(line: string): void {
    if (!this.#out.destroyed && this.#out.writableLength < MAX_BUFFERED) this.#out.write(line)
    const now = this.#clock.monotonic()
    if (now - this.#checkedAt < CHECK_INTERVAL_MS) return
    this.#checkedAt = now
    void this.#checkRotation()
  }

  close(): Promise<void> {
    this.#reopening?.cancel()
    return new Promise((resolve) => this.#out.end(() => resolve()))
  }

  #open(): WriteStream {
    this.#inode = undefined
    return createWriteStream(this.#path, { flags: 'a', mode: 0o644 }).once('open', async () => {
      this.#inode = await inodeOf(this.#path)
    })
  }

  #reopen(): void {
    this.#out = this.#open()
    this.#reopenOnError()
  }

  /** Reopens the file after a write error, because a write stream is unusable once it has failed. */
  #reopenOnError(): void {
    this.#out.on('error', (err) => {
      this.#logger.warn('cannot write the http log', { file: this.#path, err: errorText(err) })
      this.#reopening = this.#clock.schedule(REOPEN_MS, () => this.#reopen())
    })
  }

  async #checkRotation(): Promise<void> {
    const [out, known] = [this.#out, this.#inode]
    if (known === undefined || (await inodeOf(this.#path)) === known) return
    if (out !== this.#out || out.destroyed || out.writableEnded) return
    out.end()
    this.#reopen()
  }
}

const inodeOf = (path: string): Promise<number | undefined> =>
  stat(path).then(
    ({ ino }) => ino,
    () => undefined,
  )
