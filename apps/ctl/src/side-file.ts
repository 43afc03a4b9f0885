/** The file in which a directory of a backup has owners and hard links (docs/reference/data-formats.md#owners-and-hard-links). */

import { readFileSync } from 'node:fs'

const NAME = '.ipfs-cluster-owners'
const NAMES = /^\.ipfs-cluster-owners(?:\.([1-9]\d*))?$/
export const SIDE_FILE_MODE = 0o600
/** Millions of lines. A larger file is an ordinary one. */
export const SIDE_FILE_BYTES_MAX = 256 * 1024 * 1024
const HEADER = '# ipfs-cluster: owners and hard links, format 1\n'

const ID = String.raw`(\d{1,10})(?:\(([\w.$@-]+)\))?`
const TEXT = String.raw`("(?:[^"\\\x00-\x1f]|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})+")`
const LINE = new RegExp(`^${TEXT} (?:owner ${ID} ${ID}|link ${TEXT})$`)
/** To chown, the next number means "unchanged". */
const ID_MAX = 2 ** 32 - 2

/** A user or a group. */
export interface Id {
  readonly id: number
  readonly name?: string | undefined
}

export interface Owner {
  readonly user: Id
  readonly group: Id
}

/** Both maps have the names of entries as keys. */
export interface SideFile {
  /** `.` is the directory itself. An entry that is not listed has the owner of the directory. */
  readonly owners: Map<string, Owner>
  /** The relative path of the first entry of the backup that is the same file. */
  readonly links: Map<string, string>
}

export const sideFileName = (rank: bigint): string => (rank === 0n ? NAME : `${NAME}.${rank}`)

/** Every other file of a backup has a time, also a side file that another program has restored. */
export const mayBeSideFile = (name: string, mode: number | undefined, hasTime: boolean): boolean =>
  !hasTime && mode === SIDE_FILE_MODE && NAMES.test(name)

export function rankOf(name: string): bigint | undefined {
  const match = NAMES.exec(name)
  return match === null ? undefined : BigInt(match[1] ?? 0)
}

const idText = ({ id, name }: Id): string => (name === undefined ? `${id}` : `${id}(${name})`)

export const formatOwner = ({ user, group }: Owner): string => `${idText(user)} ${idText(group)}`

export const parseOwner = (text: string): Owner | undefined =>
  parseSideFile(`${HEADER}"." owner ${text}\n`)?.owners.get('.')

export function formatSideFile({ owners, links }: SideFile): string {
  let text = HEADER
  for (const [name, owner] of owners) text += `${JSON.stringify(name)} owner ${formatOwner(owner)}\n`
  for (const [name, first] of links) text += `${JSON.stringify(name)} link ${JSON.stringify(first)}\n`
  return text
}

/** Returns undefined for any other text, which is then an ordinary file. */
export function parseSideFile(text: string): SideFile | undefined {
  if (!text.startsWith(HEADER) || !text.endsWith('\n')) return undefined
  const file: SideFile = { owners: new Map(), links: new Map() }
  for (const line of text.slice(HEADER.length).split('\n').slice(0, -1)) {
    // The pattern would run out of stack.
    const [, name, uid, user, gid, group, first] = (line.length < 65_536 && LINE.exec(line)) || []
    if (name === undefined || Number(uid) > ID_MAX || Number(gid) > ID_MAX) return undefined
    if (first !== undefined) file.links.set(JSON.parse(name), JSON.parse(first))
    else
      file.owners.set(JSON.parse(name), {
        user: { id: Number(uid), name: user },
        group: { id: Number(gid), name: group },
      })
  }
  return file
}

/** The users or groups of this machine that a side file can name. Root is left out: its group has several names. */
export function localIds(file: '/etc/passwd' | '/etc/group'): readonly Id[] {
  try {
    const lines = readFileSync(file, 'utf8').matchAll(/^([\w.$@-]+):[^:\n]*:([1-9]\d*):/gm)
    return Array.from(lines, ([, name, id]) => ({ id: Number(id), name }))
  } catch {
    // A container may lack the file. The numbers then stand alone.
    return []
  }
}
