import { randomUUID } from 'node:crypto'
import { type Change, CrdtStore, cidOfNode, dotOf, type Level, type MerkleCrdt, overwrittenBy } from '@cluster/crdt'
import {
  type AbortOptions,
  type Clock,
  ClusterError,
  type Logger,
  type Pin,
  type PinWrite,
  type StateJournal,
} from '@cluster/interface'
import { differingKeys, encodePinRecord, levelStores, memoryStores, PinStore, type StateStores } from '@cluster/pinset'
import { MemoryLevel } from 'memory-level'
import { assertNotBehind, openLevel } from './dag-level.ts'
import type { CrdtFolder } from './folder.ts'
import { pinAt, pinWriteOf, writeOf } from './records.ts'

/** An import writes a node for this many pins. */
const IMPORT_BATCH = 4_096
const FORMER_PINS_CHUNK = 500

export interface CrdtStateOptions {
  /** Without a folder, the state is kept in memory. */
  readonly folder: CrdtFolder | undefined
  /** The in-memory databases of an earlier run. */
  readonly memory?: { readonly dag: Level; readonly stores: StateStores } | undefined
  readonly clock: Clock
  readonly logger: Logger
  readonly journal?: StateJournal
}

export interface CrdtInfo {
  readonly heads: readonly string[]
  readonly height: number
  /** Nodes are missing, or a repair has been requested. */
  readonly isDirty: boolean
  readonly missingNodes: number
}

/** The Merkle-CRDT of a peer, and the pinset that follows it. */
export class CrdtState {
  readonly store: CrdtStore
  readonly pinset: PinStore
  readonly #level: Level
  readonly #logger: Logger

  private constructor(level: Level, store: CrdtStore, pinset: PinStore, logger: Logger) {
    this.#level = level
    this.store = store
    this.pinset = pinset
    this.#logger = logger
  }

  /** Opens both, and brings the pinset up to date. Throws LOCKED, DATA_DAMAGED, DISK_FAILED. */
  static async open(options: CrdtStateOptions): Promise<CrdtState> {
    const { folder, memory, logger } = options
    await memory?.dag.open()
    const level = folder
      ? await openLevel(folder)
      : (memory?.dag ?? new MemoryLevel<string, Uint8Array>({ valueEncoding: 'view' }))
    let pinset: PinStore | undefined
    try {
      const store = await CrdtStore.open(level)
      pinset = await PinStore.open({
        ...options,
        stores: folder ? levelStores(folder.statePath) : (memory?.stores ?? memoryStores()),
      })
      assertNotBehind(folder?.dagPath ?? '', store, pinset.appliedIndex())
      const state = new CrdtState(level, store, pinset, logger)
      await state.#catchUp()
      return state
    } catch (err) {
      // The first error is the one to report.
      await Promise.allSettled([pinset?.close(), level.close()])
      throw err
    }
  }

  /** Applies the next changes of the CRDT to the pinset. */
  async apply(changes: readonly Change[]): Promise<void> {
    const last = changes.at(-1)
    if (last !== undefined) await this.pinset.commit(this.#decode(changes), last.sequence)
  }

  /** Implements `ConsensusSession.logMove`. */
  async move(from: Pin, to: Pin, replica: MerkleCrdt | undefined): Promise<boolean> {
    if (replica === undefined) throw new ClusterError('STARTING', {})
    const { key, value } = writeOf({ type: 'pin', pin: to })
    const replaces = this.store.get(key)
    const stored = pinAt(key, replaces)
    // The stored bytes may be Go's, which encodes the same pin differently.
    if (stored === undefined || !isSame(encodePinRecord(stored), encodePinRecord(from))) return false
    await replica.write([{ key, value, replaces }])
    return isSame(this.store.get(key), value)
  }

  /** Implements `ConsensusSession.formerPins`. */
  async *formerPins(
    operation: string,
    replica: MerkleCrdt | undefined,
    { signal }: AbortOptions = {},
  ): AsyncGenerator<readonly (Pin | undefined)[]> {
    // The operation may be in the open batch. An empty write completes once that is sealed.
    replica?.seal()
    await replica?.write([])
    const chunk: (Pin | undefined)[] = []
    for await (const { key, before, after } of overwrittenBy(this.store.dag, `${operation} `, signal)) {
      const [former, written] = [pinAt(key, before), pinAt(key, after)]
      if (former && written && differingKeys(written, former).length === 0) continue
      if (chunk.push(former) === FORMER_PINS_CHUNK) yield chunk.splice(0)
    }
    if (chunk.length > 0) yield chunk
  }

  info(): CrdtInfo {
    const { dag, isMarkedDirty } = this.store
    const { heads, height } = dag.state
    const missingNodes = dag.missing.size
    const cids = heads.toSorted().map((id) => String(cidOfNode(id)))
    return { heads: cids, height, missingNodes, isDirty: isMarkedDirty || missingNodes > 0 }
  }

  dot(): AsyncIterable<string> {
    return dotOf(this.store.dag)
  }

  markDirty(): Promise<void> {
    return this.store.markDirty()
  }

  /** Also gives up on the missing nodes, so that the peer counts as synced without them. */
  markClean(): Promise<void> {
    return this.store.markClean()
  }

  async close(): Promise<void> {
    await this.pinset.close().finally(() => this.#level.close())
  }

  async #catchUp(): Promise<void> {
    const changes = await this.store.changesAfter(this.pinset.appliedIndex())
    if (changes !== undefined) return this.apply(changes)
    this.#logger.info('rebuilding the pinset from the crdt store')
    await this.pinset.replaceWith(this.store.sequence, this.#records())
  }

  async *#records(): AsyncGenerator<readonly Uint8Array[]> {
    for await (const entries of this.store.entries())
      yield this.#decode(entries.map(([key, value]) => ({ key, value, sequence: 0 }))).flatMap(
        ({ value }) => value ?? [],
      )
  }

  /** Skips what is not a pin, as Go does, so that one faulty writer cannot stop all peers. */
  #decode(changes: readonly Change[]): readonly PinWrite[] {
    const invalid: { key: string; err: unknown }[] = []
    const writes = changes.flatMap((change) => {
      try {
        return pinWriteOf(change)
      } catch (err) {
        invalid.push({ key: change.key.slice(0, 200), err })
        return []
      }
    })
    if (invalid.length > 0)
      this.#logger.warn('ignoring crdt entries that are not pins', { count: invalid.length, ...invalid[0] })
    return writes
  }
}

/**
 * Replaces the state of a stopped peer by a new DAG with these pins. Returns the path of the backup, if there was a
 * state. Other peers merge the new DAG with theirs, so no pin is removed from the cluster.
 */
export function importState(
  { folder, backups, ...options }: CrdtStateOptions & { readonly folder: CrdtFolder; readonly backups: number },
  pins: AsyncIterable<readonly Pin[]>,
): Promise<string | undefined> {
  return folder.replaceBy(async (draft) => {
    const state = await CrdtState.open({ ...options, folder: draft })
    const batch: Pin[] = []
    const flush = async () => {
      // The note makes the DAG unique. That of an earlier import of the same pins may have tombstones on other peers.
      const writes = batch.splice(0).map((pin, i) => writeOf({ type: 'pin', pin }, i === 0 ? randomUUID() : undefined))
      const { changes } = await state.store.write(writes)
      await state.apply(changes)
    }
    try {
      for await (const chunk of pins) for (const pin of chunk) if (batch.push(pin) === IMPORT_BATCH) await flush()
      await flush()
    } finally {
      await state.close()
    }
    await draft.markSynced()
  }, backups)
}

const isSame = (a: Uint8Array | undefined, b: Uint8Array | undefined): boolean =>
  a !== undefined && b !== undefined && Buffer.compare(a, b) === 0
