import { readFile } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import type { Clock, Logger } from '@cluster/interface'
import { isMissing, writeDurably } from '@cluster/runtime/files'
import { lru } from '@cluster/runtime/lru'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import * as z from 'zod'

/** Kubo keeps as many. */
export const MAX_BACKUP_PEERS = 20
const SAVE_INTERVAL_MS = 60_000

const fileSchema = z.object({
  bootstrap: z.array(z.string()).nullable(),
  peers: z.array(z.string()).max(MAX_BACKUP_PEERS),
})

export interface BackupPeersOptions {
  readonly file: string
  /** The setting, without its default: a release that changes the default stays in the same network. */
  readonly bootstrap: readonly string[] | undefined
  readonly clock: Clock
  readonly logger: Logger
}

/** Kubo's backup bootstrap peers: the servers of one DHT that have most recently answered, kept across restarts. */
export class BackupPeers {
  readonly #options: BackupPeersOptions
  /** Identifies the network. Every DHT has the same protocol, so another `bootstrap` may lead to another one. */
  readonly #bootstrap: string[] | null
  /** By ID. Each address ends in that ID, so that an operator can copy it to `bootstrap`. */
  readonly #addresses = lru<string>(MAX_BACKUP_PEERS)
  #changes = 0
  #nextSaveAt = 0
  #isQueued = false
  #saved = Promise.resolve()

  private constructor(options: BackupPeersOptions) {
    this.#options = options
    this.#bootstrap = options.bootstrap?.toSorted() ?? null
  }

  /** Starts empty if the file is missing, corrupt, or from another network. */
  static async load(options: BackupPeersOptions): Promise<BackupPeers> {
    const { file, logger } = options
    const backups = new BackupPeers(options)
    try {
      const { bootstrap, peers } = fileSchema.parse(JSON.parse(await readFile(file, 'utf8')))
      if (isDeepStrictEqual(bootstrap, backups.#bootstrap))
        for (const address of peers.toReversed()) backups.#addresses.set(idIn(address), address)
    } catch (err) {
      if (!isMissing(err)) logger.warn('cannot read the backup bootstrap peers: learning them anew', { file, err })
    }
    return backups
  }

  get ids(): string[] {
    return [...this.#addresses.keys()]
  }

  addressOf(id: string): string | undefined {
    return this.#addresses.peek(id)
  }

  add(id: string, reachedAt: string): void {
    const address = reachedAt.endsWith(`/p2p/${id}`) ? reachedAt : `${reachedAt}/p2p/${id}`
    if (this.#addresses.get(id) === address) return
    this.#addresses.set(id, address)
    // The first lookup may be the only one before a crash, so the first full list is saved without delay.
    const now = this.#options.clock.monotonic()
    if ((++this.#changes > MAX_BACKUP_PEERS && now < this.#nextSaveAt) || this.#isQueued) return
    this.#nextSaveAt = now + SAVE_INTERVAL_MS
    this.#isQueued = true
    this.#saved = this.#saved.then(() => this.#save())
  }

  /** Resolves when the writes that are under way have ended. */
  whenSaved(): Promise<void> {
    return this.#saved
  }

  async #save(): Promise<void> {
    const { file, logger } = this.#options
    this.#isQueued = false
    const content = JSON.stringify({ bootstrap: this.#bootstrap, peers: [...this.#addresses.values()] }, undefined, 2)
    await writeDurably(file, `${content}\n`).catch((err: unknown) =>
      logger.warn('cannot save the backup bootstrap peers: after a restart, the DHT needs a bootstrap peer', {
        file,
        err,
      }),
    )
  }
}

/** Throws unless `address` is a multiaddress that ends in a peer ID. */
const idIn = (address: string): string => `${peerIdFromString(multiaddr(address).getComponents().at(-1)?.value ?? '')}`
