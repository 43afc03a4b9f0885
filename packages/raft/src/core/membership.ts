import { invariant } from './invariants.ts'
import { isQuorum } from './quorum.ts'
import type { ConfChange, Configuration, Entry, Index, NodeId, RefusalCode, Server, SnapshotMeta } from './types.ts'
import { EntryType } from './types.ts'

const noServers: Configuration = { servers: [] }

interface Numbered {
  readonly index: Index
  readonly configuration: Configuration
  readonly voters: readonly NodeId[]
}

function numbered(index: Index, configuration: Configuration): Numbered {
  const voters = configuration.servers.filter((server) => server.suffrage === 'voter').map((server) => server.id)
  return { index, configuration, voters }
}

/**
 * Tracks the active configuration, which is the latest one in the log, committed or not (dissertation 4.1). If its
 * entry is truncated, the previous configuration becomes active again. Configurations are therefore kept in a stack,
 * with the last committed one at the bottom.
 */
export class Membership {
  #stack: [Numbered, ...Numbered[]] = [numbered(0, noServers)]

  get latest(): Configuration {
    return this.#top().configuration
  }

  get latestIndex(): Index {
    return this.#top().index
  }

  get committed(): Configuration {
    return this.#stack[0].configuration
  }

  get committedIndex(): Index {
    return this.#stack[0].index
  }

  /** The voters of the latest configuration, in the order in which it lists them. */
  get voters(): readonly NodeId[] {
    return this.#top().voters
  }

  get isEmpty(): boolean {
    return this.latest.servers.length === 0
  }

  contains(id: NodeId): boolean {
    return this.latest.servers.some((server) => server.id === id)
  }

  /** Like `contains`, but also true for a member whose removal is not committed yet. */
  knows(id: NodeId): boolean {
    return this.#stack.some(({ configuration }) => configuration.servers.some((server) => server.id === id))
  }

  isVoter(id: NodeId): boolean {
    return this.voters.includes(id)
  }

  /**
   * Whether `id` may lead: it is a voter, or its removal is not committed yet (dissertation 4.2.2). The second case
   * prevents a deadlock in a group of two voters. The leader may append its own removal and crash before replicating
   * the entry. After a restart it has the longer log and refuses to vote for the other server, so it must be electable
   * itself.
   */
  mayLead(id: NodeId): boolean {
    return this.#stack.some((one) => one.voters.includes(id))
  }

  /**
   * Whether a quorum of voters satisfies the predicate in every configuration that may be active. Those configurations
   * are the last committed one and all later ones.
   */
  hasMajority(holds: (id: NodeId) => boolean): boolean {
    return this.#stack.every(({ voters }) => voters.length === 0 || isQuorum(voters, holds))
  }

  isSoleVoter(id: NodeId): boolean {
    return this.voters.length === 1 && this.voters[0] === id
  }

  append(entry: Entry): void {
    if (entry.type !== EntryType.configuration) return
    invariant(entry.configuration !== undefined, 'a configuration entry has a configuration', { index: entry.index })
    invariant(entry.index > this.latestIndex, 'configurations are appended in order', {
      index: entry.index,
      latest: this.latestIndex,
    })
    this.#stack.push(numbered(entry.index, entry.configuration))
  }

  /** Drops configurations at or after `index`. Returns true if the latest configuration changed. */
  truncateFrom(index: Index): boolean {
    const before = this.#stack.length
    while (this.#stack.length > 1 && this.latestIndex >= index) this.#stack.pop()
    invariant(this.latestIndex < index, 'a committed configuration is never truncated', {
      index,
      latest: this.latestIndex,
    })
    return this.#stack.length !== before
  }

  /** Marks everything up to `index` as committed. Returns true if the committed configuration changed. */
  commitTo(index: Index): boolean {
    const before = this.#stack[0]
    for (let next = this.#stack[1]; next !== undefined && next.index <= index; next = this.#stack[1]) {
      const [, , ...later] = this.#stack
      this.#stack = [next, ...later]
    }
    return this.#stack[0] !== before
  }

  /** Replaces all configurations with that of a snapshot, which is committed by definition. */
  reset(meta: Pick<SnapshotMeta, 'configuration' | 'configurationIndex'>): void {
    this.#stack = [numbered(meta.configurationIndex, meta.configuration)]
  }

  #top(): Numbered {
    return this.#stack.at(-1) ?? this.#stack[0]
  }
}

/** Applies a single-server change, so that the old and new quorums always overlap (dissertation 4.1). */
export function changeConfiguration(configuration: Configuration, change: ConfChange): Configuration | RefusalCode {
  const { servers } = configuration
  const known = servers.find((server) => server.id === change.id)
  switch (change.type) {
    case 'add-non-voter':
      // As in hashicorp/raft, re-adding a voter does not demote it.
      return { servers: known === undefined ? [...servers, { id: change.id, suffrage: 'non-voter' }] : servers }
    case 'add-voter':
      return { servers: withServer(servers, { id: change.id, suffrage: 'voter' }) }
    case 'demote':
      if (known === undefined) return 'UNKNOWN_SERVER'
      return keepingAVoter(withServer(servers, { id: change.id, suffrage: 'non-voter' }))
    case 'remove':
      if (known === undefined) return 'UNKNOWN_SERVER'
      return keepingAVoter(servers.filter((server) => server.id !== change.id))
  }
}

function withServer(servers: readonly Server[], server: Server): readonly Server[] {
  const exists = servers.some((other) => other.id === server.id)
  return exists ? servers.map((other) => (other.id === server.id ? server : other)) : [...servers, server]
}

function keepingAVoter(servers: readonly Server[]): Configuration | RefusalCode {
  return servers.some((server) => server.suffrage === 'voter') ? { servers } : 'LAST_VOTER'
}

/** Validates a configuration received from another node: no duplicate servers, and at least one voter. */
export function isConfiguration(configuration: Configuration | undefined): configuration is Configuration {
  if (configuration === undefined) return false
  const ids = new Set(configuration.servers.map((server) => server.id))
  return (
    ids.size === configuration.servers.length && configuration.servers.some((server) => server.suffrage === 'voter')
  )
}

/**
 * The first entry of a new cluster. Each initial peer writes it independently, in term 1. The server order may differ
 * between peers, since entries are compared only by index and term (docs/internals/go/raft.md#configurations).
 */
export function bootstrapEntry(configuration: Configuration): Entry {
  return { index: 1, term: 1, type: EntryType.configuration, data: new Uint8Array(0), configuration }
}
