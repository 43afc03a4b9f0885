import type { MultiaddrText } from '@cluster/interface'
import { memoryStores, type StateStores } from '@cluster/pinset'
import { MemoryDisk } from '@cluster/raft'
import type { OlderCluster, Origin } from './origin.ts'
import type { JoinIntent, StartRecord } from './raft-folder.ts'
import type { VoterRecord } from './voter-record.ts'

/**
 * The counterpart of `RaftFolder` for a peer without a disk; see that class for the methods. If it is passed to
 * successive peers, it outlives them as a disk does.
 */
export class MemoryFolder {
  readonly path = 'memory'
  disk = new MemoryDisk()
  stateStores: StateStores = memoryStores()
  #clusterId: string | undefined
  #joinedThrough: readonly MultiaddrText[] | undefined
  #intent: JoinIntent | undefined
  #record: StartRecord | undefined
  #voters: VoterRecord | undefined
  #origin: Origin | undefined
  #older: OlderCluster | undefined

  readonly hasGoData = (): boolean => false
  readonly clusterId = async (): Promise<string | undefined> => this.#clusterId
  readonly joinIntent = async (): Promise<JoinIntent | undefined> => this.#intent
  readonly joinedThrough = async (): Promise<readonly MultiaddrText[] | undefined> => this.#joinedThrough
  readonly startNote = async (): Promise<StartRecord | undefined> => this.#record
  readonly voterRecord = async (): Promise<VoterRecord | undefined> => this.#voters
  readonly origin = async (): Promise<Origin | undefined> => this.#origin
  readonly older = async (): Promise<OlderCluster | undefined> => this.#older

  async keepOlder(record: OlderCluster | undefined): Promise<void> {
    this.#older = record
  }

  async keepOrigin(record: Origin | undefined): Promise<void> {
    this.#origin = record
  }

  async keepVoterRecord(record: VoterRecord): Promise<void> {
    this.#voters = record
  }

  async keepName(clusterId: string): Promise<void> {
    this.#clusterId = clusterId
  }

  async disown(): Promise<void> {
    this.#clusterId = undefined
    this.#joinedThrough = undefined
  }

  async markJoined(addresses: readonly MultiaddrText[]): Promise<void> {
    this.#joinedThrough = addresses
  }

  async rememberJoin(addresses: readonly MultiaddrText[], clusterId?: string): Promise<void> {
    this.#intent = { addresses, clusterId }
  }

  rememberRemoval(): Promise<void> {
    return this.rememberJoin([])
  }

  async forgetJoin(): Promise<void> {
    this.#intent = undefined
  }

  async writeStartNote(record: StartRecord): Promise<void> {
    this.#record = record
  }

  rememberLog(): Promise<void> {
    return this.writeStartNote({ peerset: [], members: [], isAnew: false, hadLog: true })
  }

  /** Discards the log and the pinset. There is no backup, so this returns no path. */
  async replace(): Promise<undefined> {
    this.disk = new MemoryDisk()
    this.stateStores = memoryStores()
    this.#voters = undefined
    this.#origin = undefined
    await this.disown()
    return undefined
  }
}
