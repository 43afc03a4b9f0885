/** Searches the versions of a name. One is listed, and the peer compares each other one with the one before. */

import { posix } from 'node:path'
import type { CidText, ContentEntry } from '@cluster/interface'
import { affectsAllPins, type RestClient, RestError } from '@cluster/rest-api/client'
import { treeAt } from '../download/tree.ts'
import { mayBeSideFile } from '../side-file.ts'
import { hasPath } from './list.ts'

/** One content of a file, or a folder with any content. */
export interface Match {
  /** The path from the root of a version, which is empty if that is a file. It may have the escapes of `exactName`. */
  readonly path: string
  /** From the newest version that has it. */
  readonly entry: ContentEntry
  /** Newest first. */
  readonly versions: CidText[]
}

export interface Query {
  /** The path to search, with its leading slash, or an empty string. */
  readonly below: string
  /** The path of a folder ends with a slash. */
  matches(path: string): boolean
  /** Called for each part of a version that cannot be read. `path` is undefined for all of it. */
  onFault(version: CidText, path: string | undefined, why: string): void
}

/** A folder that has been read, and its matches by path. */
interface Listed {
  readonly at: string
  readonly matches: ReadonlyMap<string, Match>
}

const isAboutVersion = (err: unknown): err is RestError =>
  err instanceof RestError && !affectsAllPins(err) && err.status !== 403

export class Search {
  /** Whether any version has the path to search. */
  hasFoundTop = false
  readonly #client: RestClient
  readonly #query: Query
  /** By path, and the CID of a file. */
  readonly #known = new Map<string, Match>()
  #last: Listed | undefined

  constructor(client: RestClient, query: Query) {
    this.#client = client
    this.#query = query
  }

  /** Ordered by path, and then newest first. */
  get matches(): readonly Match[] {
    const found = [...new Set(this.#known.values())].filter(({ versions }) => versions.length > 0)
    return found.sort((a, b) => Number(a.path > b.path) - Number(a.path < b.path))
  }

  /** Call this for the newest version first. Throws RestError for a failure that is not about this version. */
  async add(version: CidText): Promise<void> {
    const { below, onFault } = this.#query
    try {
      if (below !== '' && !(await hasPath(this.#client, version, below))) return
      this.hasFoundTop = true
      for (const match of await this.#matchesIn(version)) match.versions.push(version)
    } catch (err) {
      if (!isAboutVersion(err)) throw err
      onFault(version, undefined, err.message)
    }
  }

  async #matchesIn(version: CidText): Promise<Iterable<Match>> {
    const base = this.#last
    if (base !== undefined)
      try {
        return await this.#read(version, base)
      } catch (err) {
        // A comparison ends at a bad block of either version. A listing goes on, and names what it leaves out.
        if (!isAboutVersion(err)) throw err
      }
    return this.#read(version)
  }

  async #read(version: CidText, base?: Listed): Promise<Iterable<Match>> {
    const { below, onFault } = this.#query
    const at = `/ipfs/${version}${below}`
    const matches = new Map(base?.matches)
    let isFolder = false
    for await (const entry of treeAt(this.#client, at, base ? { base: base.at } : { skipsUnreadable: true })) {
      const { name, exactName = name, change, error } = entry
      const path = (name === '.' ? below : `${below}/${exactName}`).slice(1)
      if (error !== undefined) onFault(version, path, error)
      else if (change === 'removed') matches.delete(path)
      else if (name === '.') isFolder = true
      // A file lists itself, and is no base for the next comparison.
      else if (!isFolder) return [this.#matchOf(below.slice(1), entry)].filter((match) => match !== undefined)
      else {
        const match = this.#matchOf(path, entry, change === 'metadata' ? matches.get(path) : undefined)
        if (match !== undefined) matches.set(path, match)
      }
    }
    this.#last = { at, matches }
    return matches.values()
  }

  /** `same` is the match with this content under another CID, since times and permissions are part of a CID. */
  #matchOf(path: string, entry: ContentEntry, same?: Match): Match | undefined {
    if (!entry.isFolder && mayBeSideFile(posix.basename(path), entry.mode, entry.mtime !== undefined)) return undefined
    if (!this.#query.matches(entry.isFolder ? `${path}/` : path)) return undefined
    const key = `${entry.isFolder ? '' : entry.cid}/${path}`
    return this.#known.getOrInsert(key, same ?? { path, entry, versions: [] })
  }
}
