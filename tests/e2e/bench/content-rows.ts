import { appendFile, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runCommand } from '../src/command.ts'
import { noise } from '../src/noise.ts'
import type { BenchPeer } from './clusters.ts'
import { type Added, type ContentCluster, jsonLines, type Side, untilPinned } from './content-clusters.ts'
import type { Original } from './read-content.ts'

export const MIB = 2 ** 20
export const SMALL_BYTES = 10_000
const CLIENTS = 16

export interface Sizes {
  readonly mebibytes: number
  readonly files: number
  readonly uploads: number
}

/** The content of a round. No two parts share a block, so a row saves nothing by skipping blocks that a peer has. */
export interface Content {
  readonly folder: string
  readonly large: string
  readonly local: string
  readonly files: string
  readonly uploads: readonly Blob[]
}

export async function writeContent(folder: string, round: number, sizes: Sizes): Promise<Content> {
  const next = noise(`round ${round}`)
  const [large, local, files] = [join(folder, 'large'), join(folder, 'local'), join(folder, 'files')]
  for (const file of [large, local]) for (let n = 0; n < sizes.mebibytes; n++) await appendFile(file, next(MIB))
  await mkdir(files)
  for (let n = 0; n < sizes.files; n++) await writeFile(join(files, String(n)), next(SMALL_BYTES))
  return {
    folder,
    large,
    local,
    files,
    uploads: Array.from({ length: sizes.uploads }, () => new Blob([next(SMALL_BYTES)])),
  }
}

/** One side in one round. */
export interface Run {
  readonly side: Side
  readonly cluster: ContentCluster
  readonly content: Content
  /** What the earlier rows have pinned. */
  readonly pinned: Map<string, Original>
}

export interface Row {
  readonly name: string
  readonly title: string
  /** The size of the row's content. */
  readonly bytes: number
  /** The rows that must run before this one, even if they are not reported. */
  readonly needs?: readonly string[]
  /** Returns what every peer must then pin. */
  start(run: Run): Promise<Added>
}

/** Runs a command of the side's ctl that must succeed, and returns its output. */
export async function ctl(side: Side, peer: BenchPeer | undefined, ...args: string[]): Promise<string> {
  const command = ['--host', `/ip4/127.0.0.1/tcp/${new URL(peer?.restUrl ?? '').port}`, ...args]
  const { code, stdout, stderr } = await runCommand(side.programs.ctl, command, { timeoutMs: 3_600_000 })
  if (code !== 0) throw new Error(`${side.title}: ctl ${command.join(' ')} exited with code ${code}: ${stderr}`)
  return stdout.trim()
}

export const add = async (
  { side, cluster }: Pick<Run, 'side' | 'cluster'>,
  path: string,
  ...flags: string[]
): Promise<Added> => new Map([[await ctl(side, cluster.peers[0], 'add', '-Q', ...flags, path), path]])

async function upload(url: string, file: Blob): Promise<string> {
  const body = new FormData()
  body.append('file', file, 'file')
  const root = (await jsonLines<{ cid: string }>(url, { method: 'POST', body })).at(-1)
  if (root === undefined) throw new Error(`${url} responded without a CID`)
  return root.cid
}

/** Uses the REST API, as an application would. A ctl for each upload would measure the start of a process. */
export async function uploadAll(cluster: ContentCluster, files: readonly Blob[], clients: number): Promise<Added> {
  const added = new Map<string, Blob>()
  const waiting = files.values()
  const client = async () => {
    for (const file of waiting) added.set(await upload(`${cluster.peers[0]?.restUrl}/add`, file), file)
  }
  await Promise.all(Array.from({ length: clients }, client))
  return added
}

/** Makes each IPFS node fetch a block that only one other has, so that embedded nodes are connected too. */
export async function warmUp(cluster: ContentCluster): Promise<void> {
  for (const [n, { restUrl }] of cluster.peers.entries())
    await untilPinned(cluster, [await upload(`${restUrl}/add?local=true`, new Blob([`warm-up ${n}`]))])
}

export const rowsOf = ({ mebibytes, files, uploads }: Sizes): readonly Row[] => [
  {
    name: 'large',
    bytes: mebibytes * MIB,
    title: `\`add\` of ${mebibytes} MiB`,
    start: (run) => add(run, run.content.large),
  },
  {
    name: 'local',
    bytes: mebibytes * MIB,
    title: `\`add --local\` of ${mebibytes} MiB`,
    start: (run) => add(run, run.content.local, '--local'),
  },
  {
    name: 'files',
    bytes: files * SMALL_BYTES,
    title: `\`add -r\` of ${files.toLocaleString('en')} files of 10 kB`,
    start: (run) => add(run, run.content.files, '-r'),
  },
  {
    name: 'again',
    bytes: mebibytes * MIB,
    title: `the first ${mebibytes} MiB again`,
    needs: ['large'],
    start: (run) => add(run, run.content.large),
  },
  {
    name: 'uploads',
    bytes: uploads * SMALL_BYTES,
    title: `${uploads.toLocaleString('en')} uploads of 10 kB, ${CLIENTS} at a time`,
    start: ({ cluster, content }) => uploadAll(cluster, content.uploads, CLIENTS),
  },
  {
    name: 'join',
    bytes: 2 * mebibytes * MIB + (files + uploads) * SMALL_BYTES,
    title: 'a fourth peer joins and fetches everything',
    needs: ['large', 'local', 'files', 'uploads'],
    start: async ({ cluster, pinned }) => {
      await cluster.join()
      return pinned
    },
  },
]
