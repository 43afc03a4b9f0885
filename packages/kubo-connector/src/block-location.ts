import { readdir, readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { isAbsolute, join, posix, resolve } from 'node:path'
import * as z from 'zod'

/** The datastores that keep their data in a directory. Others, such as `s3ds`, have no disk to measure. */
const ON_DISK: ReadonlySet<unknown> = new Set(['flatfs', 'levelds', 'badgerds', 'pebbleds'])
const DEFAULT_SPEC = { type: 'flatfs', path: 'blocks' }
const DEPTH_MAX = 16
const REPO_DIR = '--repo-dir'

const datastore = z.looseObject({
  type: z.string().optional(),
  path: z.string().optional(),
  sync: z.unknown().optional(),
  child: z.unknown().optional(),
  mounts: z.array(z.looseObject({ mountpoint: z.string() })).optional(),
})
const kuboConfig = z.object({
  Identity: z.object({ PeerID: z.string() }).optional(),
  Datastore: z.object({ Spec: z.unknown().optional() }).optional(),
})

/**
 * Where the free space for Kubo's blocks can be measured: in a directory of this machine, on the disk that Kubo reports
 * for its repository, or nowhere.
 */
export type BlockLocation = { readonly folder: string; readonly repo: string } | 'repository' | 'unknown'

/** Returns the datastore in a `Datastore.Spec` that has the blocks, or undefined if it does not keep them on a disk. */
function blockstoreOf(spec: unknown, depth = 0): z.output<typeof datastore> | undefined {
  const store = datastore.safeParse(spec).data
  if (ON_DISK.has(store?.type)) return store
  const at = (point: string) => store?.mounts?.find(({ mountpoint }) => mountpoint === point)
  const inner = store?.child ?? at('/blocks') ?? at('/')
  return inner === undefined || depth >= DEPTH_MAX ? undefined : blockstoreOf(inner, depth + 1)
}

/** Returns the directory that a `Datastore.Spec` keeps blocks in, or undefined if it does not keep them in one. */
export const blocksPathOf = (spec: unknown): string | undefined => blockstoreOf(spec)?.path

/** The setting `sync`, if the blocks are in flatfs. Without it, flatfs ignores Kubo's request to flush before a pin. */
export function flatfsSyncOf(config: unknown): boolean | undefined {
  const store = blockstoreOf(kuboConfig.safeParse(config).data?.Datastore?.Spec)
  return store?.type === 'flatfs' ? store.sync !== false : undefined
}

/** The value of `--repo-dir` in Kubo's command line, or an empty string. */
export function repoDirIn(args: readonly string[]): string {
  for (const [i, arg] of args.entries()) {
    if (arg === REPO_DIR) return args[i + 1] ?? ''
    if (arg.startsWith(`${REPO_DIR}=`)) return arg.slice(REPO_DIR.length + 1)
  }
  return ''
}

/**
 * `config` is the reply to `config/show`, if Kubo allows that call. `ipfsPath` and `repoDir` are Kubo's `IPFS_PATH` and
 * `--repo-dir`, or empty.
 */
export async function locateBlocks(config: unknown, ipfsPath: string, repoDir = ''): Promise<BlockLocation> {
  const { Identity, Datastore } = kuboConfig.safeParse(config).data ?? {}
  const path = blocksPathOf(Datastore?.Spec ?? DEFAULT_SPEC)
  if (path === undefined) return 'unknown'
  const repo = repoDir || ipfsPath || join(homedir(), '.ipfs')
  if (Identity !== undefined && isAbsolute(repo) && (await peerIdIn(repo)) === Identity.PeerID) {
    const folder = resolve(repo, path)
    // A datastore is never empty. If it seems so, this process lacks a mount that Kubo has.
    return (await readdir(folder).catch(() => [])).length > 0 ? { folder, repo } : 'unknown'
  }
  // Kubo reports the disk of `IPFS_PATH` or `~/.ipfs`, whichever repository it uses.
  if (repoDir !== '' && posix.join(repoDir, '/') !== (ipfsPath && posix.join(ipfsPath, '/'))) return 'unknown'
  const inRepo = posix.isAbsolute(path) ? posix.relative(repo, path) : posix.normalize(path)
  return inRepo.split('/')[0] === '..' ? 'unknown' : 'repository'
}

/** Kubo may run on another machine or in a container, where the same path is another repository. */
async function peerIdIn(repo: string): Promise<string | undefined> {
  try {
    return kuboConfig.parse(JSON.parse(await readFile(join(repo, 'config'), 'utf8'))).Identity?.PeerID
  } catch {
    return undefined
  }
}
