import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { errorText, type Logger, type MultiaddrText, type PeerAddresses, type PeerId } from '@cluster/interface'
import { silentLogger } from '@cluster/runtime'
import { makeFolder, onDisk, readFailed, writeDurably } from '@cluster/runtime/files'
import { formatPeerstore, parsePeerAddress, parsePeerstore } from './file-format.ts'

/** Maximum addresses stored per peer. This limit and the two below keep a remote peer from exhausting our memory. */
const ADDRESSES_PER_PEER_MAX = 32
/** When a peer announces a new list of addresses, up to this many of its previously learned DNS addresses are kept. */
const NAMES_PER_PEER_MAX = 8
const PEERS_MAX = 4096

interface Entry {
  /** Addresses from the configuration. Never evicted. */
  readonly permanent: Set<MultiaddrText>
  /** Addresses from the file, from other peers, or from the peer itself. */
  learned: MultiaddrText[]
  /** The address of the last successful dial. */
  preferred?: MultiaddrText
}

export interface AddressBookOptions {
  /** The peerstore file. Without one, addresses are only kept in memory. */
  file?: string | undefined
  self: PeerId
  /** Default: nothing is logged. */
  logger?: Logger
}

/**
 * The addresses of other peers, in memory and in the peerstore file. Every change is written immediately, so a peer
 * that is killed right after joining can still find the cluster.
 */
export class AddressBook implements PeerAddresses {
  readonly #options: AddressBookOptions & { readonly logger: Logger }
  readonly #peers = new Map<PeerId, Entry>()
  readonly #listeners = new Set<(peer: PeerId) => void>()
  #members: ReadonlySet<PeerId> | undefined
  #written: string | undefined
  #writing: Promise<void> = Promise.resolve()

  constructor(options: AddressBookOptions) {
    this.#options = { logger: silentLogger, ...options }
  }

  /** Reads the peerstore file. A missing file counts as empty. Invalid lines are skipped with a warning. */
  async load(permanent: readonly MultiaddrText[] = []): Promise<void> {
    for (const text of permanent) {
      const { peer, address } = parsePeerAddress(text)
      if (peer !== this.#options.self) this.#entry(peer)?.permanent.add(address)
    }
    const { file, logger, self } = this.#options
    if (file === undefined) return
    const content = await readFile(file).catch((err: NodeJS.ErrnoException) => {
      if (err.code === 'ENOENT') return Buffer.alloc(0)
      throw readFailed(file, err)
    })
    this.#written = content.toString()
    const { addresses, problems } = parsePeerstore(content)
    for (const { line, text: bad, why } of problems)
      logger.warn(`${file}:${line}: skipping invalid peer address: ${bad}`, { why })
    for (const { peer, address } of addresses) if (peer !== self) this.#add(peer, address)
  }

  addressesOf(peer: PeerId): readonly MultiaddrText[] {
    const entry = this.#peers.get(peer)
    if (entry === undefined) return []
    const all = new Set([...entry.permanent, ...entry.learned])
    return entry.preferred !== undefined && all.has(entry.preferred)
      ? [...new Set([entry.preferred, ...all])]
      : [...all]
  }

  /** The peers with at least one address, in order of discovery. */
  peers(): readonly PeerId[] {
    return [...this.#peers.keys()]
  }

  onLearned(listener: (peer: PeerId) => void): void {
    this.#listeners.add(listener)
  }

  /** Adds addresses received from other peers. Invalid addresses are ignored. */
  async learn(addresses: readonly MultiaddrText[]): Promise<void> {
    const { self, logger } = this.#options
    const changed = new Set<PeerId>()
    for (const text of addresses) {
      try {
        const { peer, address } = parsePeerAddress(text)
        if (peer !== self && this.#add(peer, address)) changed.add(peer)
      } catch (err) {
        logger.debug(`skipping invalid peer address: ${text}`, { err: errorText(err) })
      }
    }
    await this.#changed(changed)
  }

  /** Sets the addresses that a peer announces for itself. They replace all learned addresses except DNS names. */
  async replace(peer: PeerId, addresses: readonly MultiaddrText[]): Promise<void> {
    if (peer === this.#options.self || addresses.length === 0) return
    const entry = this.#entry(peer)
    if (entry === undefined) return
    const names = entry.learned.filter((address) => address.startsWith('/dns')).slice(0, NAMES_PER_PEER_MAX)
    const next = [...new Set([...names, ...addresses])].slice(0, ADDRESSES_PER_PEER_MAX)
    if (next.length === entry.learned.length && next.every((address) => entry.learned.includes(address))) return
    entry.learned = next
    await this.#changed(new Set([peer]))
  }

  /** Records the address of a successful dial, so that it is tried first next time. */
  prefer(peer: PeerId, address: MultiaddrText): void {
    const entry = this.#peers.get(peer)
    if (entry !== undefined) entry.preferred = address
  }

  async forget(peer: PeerId): Promise<void> {
    const entry = this.#peers.get(peer)
    if (entry === undefined) return
    entry.learned = []
    if (entry.permanent.size === 0) this.#peers.delete(peer)
    await this.save()
  }

  /** Sets the members of the cluster. From then on, only their addresses are written to the file. */
  async setMembers(members: readonly PeerId[]): Promise<void> {
    this.#members = new Set(members)
    await this.save()
  }

  /** Writes the file if its content has changed. Calls are serialized. */
  async save(): Promise<void> {
    const write = this.#writing.then(() => this.#write())
    this.#writing = write.catch(() => undefined)
    await write
  }

  #entry(peer: PeerId): Entry | undefined {
    const known = this.#peers.get(peer)
    if (known !== undefined) return known
    if (this.#peers.size >= PEERS_MAX && !this.#evictNonMember()) return undefined
    const entry: Entry = { permanent: new Set(), learned: [] }
    this.#peers.set(peer, entry)
    return entry
  }

  /**
   * Evicts one peer that is not a cluster member, to make room in the address book. The book can fill up because any
   * host on the LAN can announce any number of peers, even without the cluster secret. Returns false if no peer can be
   * evicted.
   */
  #evictNonMember(): boolean {
    const members = this.#members
    if (members === undefined) return false
    for (const [peer, { permanent }] of this.#peers) {
      if (permanent.size === 0 && !members.has(peer)) return this.#peers.delete(peer)
    }
    return false
  }

  #add(peer: PeerId, address: MultiaddrText): boolean {
    const entry = this.#entry(peer)
    if (entry === undefined || entry.learned.includes(address) || entry.learned.length >= ADDRESSES_PER_PEER_MAX)
      return false
    entry.learned.push(address)
    return true
  }

  async #changed(peers: ReadonlySet<PeerId>): Promise<void> {
    if (peers.size === 0) return
    for (const peer of peers) for (const listener of this.#listeners) listener(peer)
    await this.save()
  }

  async #write(): Promise<void> {
    const { file } = this.#options
    if (file === undefined) return
    const kept = [...this.#peers]
      .filter(([peer]) => this.#members === undefined || this.#members.has(peer))
      .map(([, { permanent, learned }]) => [...new Set([...permanent, ...learned])])
    const text = formatPeerstore(kept)
    if (text === this.#written) return
    await onDisk(file, async () => {
      await makeFolder(dirname(file))
      await writeDurably(file, text, 0o666)
    })
    this.#written = text
  }
}
