/** Recognizes what lies in a saved folder, but is no user's data (docs/reference/ctl.md#what-a-backup-leaves-out). */

import { existsSync, lstatSync, readdirSync, statfsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { nativePath } from '@cluster/importer/disk'

/** The file systems of Linux that show the state of the kernel, by the numbers of statfs(2). */
const VIRTUAL: readonly number[] = Object.values({
  binfmt_misc: 0x42494e4d,
  bpf: 0xcafe4a11,
  cgroup: 0x27e0eb,
  cgroup2: 0x63677270,
  configfs: 0x62656570,
  debugfs: 0x64626720,
  devpts: 0x1cd1,
  efivarfs: 0xde5e81e4,
  fusectl: 0x65735543,
  hugetlbfs: 0x958458f6,
  mqueue: 0x19800202,
  nfsd: 0x6e667364,
  proc: 0x9fa0,
  pstore: 0x6165676c,
  rpc_pipefs: 0x67596969,
  securityfs: 0x73636673,
  selinuxfs: 0xf97cff8c,
  sysfs: 0x62656572,
  tracefs: 0x74726163,
})
const TMPFS = 0x01021994

/** Whether a mount point is that of /proc, /sys, /dev or the like. */
export function isVirtual(path: string): boolean {
  const type = Number(BigInt.asUintN(32, statfsSync(nativePath(path), { bigint: true }).type))
  if (VIRTUAL.includes(type)) return true
  // /dev has the type of any other folder in memory. On macOS, types have no fixed numbers.
  if (type !== TMPFS && process.platform === 'linux') return false
  return lstatSync(nativePath(join(path, 'null')), { throwIfNoEntry: false })?.isCharacterDevice() === true
}

interface PeerFolder {
  /** The folder has one name of each list. A copy of the configuration alone matches none. */
  readonly marks: readonly (readonly string[])[]
  /** A path that exists in it. */
  readonly proof?: string
  /** The names that are the peer's. It may have been given a folder that has other files too. */
  readonly own: RegExp
}

/** The configuration directory of a peer or a follower that has run has these. */
const CONFIG_MARKS: PeerFolder['marks'] = [['service.json'], ['cluster.lock', 'raft.format', 'crdt.format']]

/** Its folders whose names a user's folder may have too, with the peer's files in them. */
const SHARED = new Map([
  ['backups', /^(pins|interim)-\d{8}T\d{6}Z\.backup(\.tmp|\.unrestored|\.superseded)?$/],
  ['webhooks', /^(CURRENT|LOCK|LOG(\.old)?|MANIFEST-\d+|\d{6,}\.(log|ldb|dbtmp))$/],
])

const PEER_FOLDERS: readonly PeerFolder[] = [
  {
    marks: CONFIG_MARKS,
    own: /^((service|identity)\.(schema\.)?json(\.tmp|\.old\.\d+)?|(raft|crdt)(\.(format|start|admissions|old\.\d+|before-.*))?|cluster\.lock|peerstore|backup-error\.txt|ipfs|webhooks\.old\.\d+|api-socket|template\.json|go-stopped|badger3?|pebble)$/,
  },
  // `ipfs_connector.embedded.folder`.
  { marks: [['repo'], ['key']], proof: 'repo/packs/ID', own: /^(repo|key)$/ },
  // Its `repo`, which may be on a disk of its own.
  { marks: [['packs'], ['CURRENT']], proof: 'packs/ID', own: /^/ },
  // The `data_folder` of raft or crdt.
  { marks: [['pinned'], ['state'], ['wal', 'dag']], proof: 'pinned/CURRENT', own: /^/ },
]

/** `has` tells whether a directory has an entry. */
const isMarked = (marks: PeerFolder['marks'], has: (name: string) => boolean): boolean =>
  marks.every((any) => any.some(has))

function hasOnlyPeerFiles(path: string): boolean {
  const own = SHARED.get(basename(path))
  try {
    return own !== undefined && readdirSync(nativePath(path)).every((name) => own.test(name))
  } catch {
    // It is a file, or the walk reports why it cannot be read.
    return false
  }
}

/** If the directory with these entries is a peer's, returns the entries that are not. */
export function besidePeer(path: string, names: readonly string[]): readonly string[] | undefined {
  const shared = SHARED.get(basename(path))
  if (shared && isMarked(CONFIG_MARKS, (name) => existsSync(nativePath(join(dirname(path), name)))))
    return names.some((name) => shared.test(name)) ? names.filter((name) => !shared.test(name)) : undefined
  const found = PEER_FOLDERS.filter(
    ({ marks, proof }) =>
      isMarked(marks, (name) => names.includes(name)) &&
      (proof === undefined || existsSync(nativePath(join(path, proof)))),
  )
  if (found.length === 0) return undefined
  return names.filter((name) => !found.some(({ own }) => own.test(name)) && !hasOnlyPeerFiles(join(path, name)))
}
