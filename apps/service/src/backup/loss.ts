// biome-ignore-all lint/style/noRestrictedImports: reads backups

/** Notices that a peer has lost the pinset of its backups, and that it has got it back. */

import { createReadStream } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { pinsOfBackup } from '@cluster/core'
import { type Clock, isClusterError, nanosOf, type Pin, PinType, type StateReader } from '@cluster/interface'
import { onDisk, writeDurably } from '@cluster/runtime/files'
import { listBackups, UNRESTORED } from './files.ts'

export class LostBackups {
  readonly #folder: string
  readonly #pinset: Pick<StateReader, 'get'>
  readonly #clock: Clock
  /** For each marked backup, a pin that the pinset lacks. Until that returns, the file need not be read again. */
  readonly #lacking = new Map<string, Pin>()

  constructor(folder: string, pinset: Pick<StateReader, 'get'>, clock: Clock) {
    this.#folder = folder
    this.#pinset = pinset
    this.#clock = clock
  }

  /** Marks a backup if the pinset lacks most of its pins. A few are normal for a peer that has rejoined. */
  async markIfLost(file: string, signal: AbortSignal): Promise<void> {
    let balance = 0
    for await (const { isLacking } of this.#compare(file, signal)) balance += isLacking ? 1 : -1
    if (balance > 0) await onDisk(file, () => writeDurably(file + UNRESTORED, ''))
  }

  /** Unmarks the backups whose pins are all back. Returns the paths of the others, oldest first. */
  async review(signal: AbortSignal): Promise<readonly string[]> {
    const left: string[] = []
    for (const name of (await listBackups(this.#folder)).unrestored.toReversed()) {
      const file = join(this.#folder, name)
      // A damaged file keeps its mark, and must not prevent new backups.
      const isLeft = await this.#lacksAny(file, signal).catch(
        (err: unknown) => isClusterError(err, 'BACKUP_DAMAGED') || Promise.reject(err),
      )
      if (isLeft) left.push(file)
      else await onDisk(file, () => rm(file + UNRESTORED, { force: true }))
    }
    return left
  }

  async #lacksAny(file: string, signal: AbortSignal): Promise<boolean> {
    const known = this.#lacking.get(file)
    if (known !== undefined && (await this.#lacks(known))) return true
    for await (const { pin, isLacking } of this.#compare(file, signal)) {
      if (!isLacking) continue
      this.#lacking.set(file, pin)
      return true
    }
    return false
  }

  async *#compare(file: string, signal: AbortSignal): AsyncGenerator<{ pin: Pin; isLacking: boolean }> {
    for await (const pins of pinsOfBackup(createReadStream(file, { signal }), file))
      for (const pin of pins) if (this.#isRestorable(pin)) yield { pin, isLacking: await this.#lacks(pin) }
  }

  /** A pin that was imported from the list of orphans still lacks its name. */
  async #lacks(pin: Pin): Promise<boolean> {
    if (!this.#isRestorable(pin)) return false
    const stored = await this.#pinset.get(pin.cid)
    return stored === undefined || (stored.name === '' && pin.name !== '')
  }

  /** A restore skips expired pins, and shards without a root. */
  #isRestorable({ type, expireAt }: Pin): boolean {
    const hasExpired = expireAt !== undefined && expireAt < nanosOf(Math.ceil(this.#clock.now()))
    return (type === PinType.data || type === PinType.meta) && !hasExpired
  }
}
