import type { Entry, Index, NodeId } from './types.ts'
import { EntryType } from './types.ts'

/** A server that does not know whether its group has a name says this. */
const UNKNOWN = '?'

const bytesOf = (name: string): Uint8Array => new TextEncoder().encode(name)

/** The name in the first entry of a term, if it has one. Those of Go leaders are empty. */
function nameIn({ type, data }: Entry): string | undefined {
  if (type !== EntryType.noop || data.length === 0) return undefined
  const name = new TextDecoder().decode(data)
  return isName(name) ? name : undefined
}

const isName = (text: string | undefined): text is string => text !== undefined && /^[0-9a-f]{32}$/.test(text)

/** 128 random bits. */
const newName = (random: () => number): string =>
  Array.from({ length: 32 }, () => Math.floor(random() * 16).toString(16)).join('')

/**
 * The name of the group (docs/raft.md#the-name-of-the-group). The first leader makes it up and writes it into the log,
 * so that all members have the same one. The first name that is committed counts for ever. A name whose entry was
 * deleted has never counted.
 */
export class GroupName {
  /** The name that others have told, while it is not known here. */
  readonly #heard = new Map<NodeId, string>()
  #inForce: string | undefined
  #proposed: { readonly index: Index; readonly name: string } | undefined

  /** '' for a group that has no name yet; undefined where it is not known whether it has one. */
  constructor(known: string | undefined) {
    this.#inForce = known
  }

  /** As in the hard state. */
  get inForce(): string | undefined {
    return this.#inForce
  }

  /** The name that requests have. A leader may have it only in its log yet, and still leads the group with this name. */
  get toldAsking(): string {
    return this.#proposed?.name ?? this.#inForce ?? UNKNOWN
  }

  /** The name that answers have: only a committed one. The others may have given up a name that is only in this log. */
  get toldAnswering(): string {
    return this.#inForce ?? UNKNOWN
  }

  /** The name that is sent with a snapshot, which replaces the entry that has it. */
  get toldForCertain(): string {
    return this.#inForce || UNKNOWN
  }

  /** Whether the group is new, and no leader has proposed a name. */
  get isNameless(): boolean {
    return this.toldAsking === ''
  }

  append(entry: Entry): void {
    if (isName(this.toldAsking)) return
    const name = nameIn(entry)
    if (name !== undefined) this.#proposed = { index: entry.index, name }
  }

  truncateFrom(index: Index): void {
    if (this.#proposed !== undefined && this.#proposed.index >= index) this.#proposed = undefined
  }

  /** True if the group has got its name. */
  commitTo(index: Index): boolean {
    if (this.#proposed === undefined || this.#proposed.index > index) return false
    this.#inForce = this.#proposed.name
    this.#proposed = undefined
    return true
  }

  /**
   * Takes over the committed name from a leader, if this server will never get the entry that has it. A Go leader
   * cannot tell it, and then it stays unknown whether there is one. Gives true if something has changed.
   */
  learn(told: string | undefined): boolean {
    this.#proposed = undefined
    if (isName(this.#inForce)) return false
    const before = this.#inForce
    this.#inForce = isName(told) ? told : undefined
    return this.#inForce !== before
  }

  /**
   * A founder that was away since the beginning does not know the name, and may not know the present leader. But the
   * other founders answer it. Gives true if a majority of the voters that it knows has told the same name.
   */
  hear(from: NodeId, told: string | undefined, hasMajority: (holds: (id: NodeId) => boolean) => boolean): boolean {
    if (isName(this.#inForce) || !isName(told)) return false
    this.#heard.set(from, told)
    return hasMajority((id) => this.#heard.get(id) === told)
  }

  /** Whether the sender of a request belongs to this group. Undefined if the name does not tell it, and its log has to. */
  isShared(told: string | undefined): boolean | undefined {
    if (this.#proposed !== undefined && this.#proposed.name === told) return true
    if (!isName(this.#inForce) || told === undefined || told === UNKNOWN) return undefined
    return told === this.#inForce
  }

  /**
   * Whether an answer comes from another group. An answer without a name does not: a new member may not know the name
   * yet.
   */
  isForeignAnswer(told: string | undefined): boolean {
    return isName(told) && this.isShared(told) === false
  }

  /**
   * The data of an entry that names the group, if the leader has to write one. In a new group it does so at once. Where
   * it is not known whether there is a name, it waits until each member has told what it knows: one of them may know a
   * name.
   */
  toPropose(random: () => number, others: readonly (string | undefined)[] | undefined): Uint8Array | undefined {
    if (this.isNameless) return bytesOf(newName(random))
    if (this.toldAsking !== UNKNOWN || others === undefined || others.includes(undefined)) return undefined
    return bytesOf(others.find(isName) ?? newName(random))
  }
}
