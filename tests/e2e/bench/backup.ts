import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import { noise } from '../src/noise.ts'
import { untilIdle } from './clusters.ts'
import { printHead, printRow, rotated, spread } from './comparison.ts'
import { cpuMs, memoryMb, timed } from './process-stats.ts'

/**
 * Backs up a changing folder with `save` to one embedded peer, and with restic to a local repository, and restores it.
 * Prints the table of docs/reference/performance.md#backups. Needs a build, restic and GNU time.
 *
 * `pnpm bench backup [--rounds N] [--files N] [--mebibytes N] [--many N] [--only backup]`
 *
 * `--many` is the number of files in a second folder, which is saved and restored only once. 0 leaves it out.
 */
const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    files: { type: 'string', default: '5000' },
    mebibytes: { type: 'string', default: '256' },
    many: { type: 'string', default: '200000' },
    only: { type: 'string', default: 'backup' },
  },
  strict: false,
})
const [ROUNDS, FILES, MANY] = [Number(values.rounds), Number(values.files), Number(values.many)]
const MIB = 2 ** 20
const LARGE_MIB = Number(values.mebibytes) / 4
const SMALL_BYTES = 10_000
const TINY_BYTES = 100
const FILES_PER_FOLDER = 100

const filesIn = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true }).flatMap((entry) =>
    entry.isFile() ? join(entry.parentPath, entry.name) : [],
  )

/** Without the ballast files, one of which a peer writes a minute after its start. */
const bytesIn = (folder: string): number =>
  filesIn(folder)
    .filter((file) => !file.endsWith('ballast'))
    .reduce((sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0), 0)

/** What happens to the folder before a night. */
type Change = (folder: string, next: (bytes: number) => Buffer) => void

const NIGHTS: Readonly<Record<string, Change>> = {
  'the first night'(folder, next) {
    for (let n = 0; n < FILES; n++) {
      const parent = join(folder, `${Math.floor(n / FILES_PER_FOLDER)}`)
      mkdirSync(parent, { recursive: true })
      writeFileSync(join(parent, `${n}`), next(SMALL_BYTES))
    }
    for (let n = 0; n < 4; n++) writeFileSync(join(folder, `large${n}`), next(LARGE_MIB * MIB))
  },
  'no change'() {},
  'one file changed': (folder, next) => writeFileSync(join(folder, '0/0'), next(SMALL_BYTES)),
  [`one byte inserted into ${LARGE_MIB} MiB`](folder, next) {
    const file = join(folder, 'large0')
    writeFileSync(file, Buffer.concat([next(1), readFileSync(file)]))
  },
  'every file touched'(folder) {
    for (const file of filesIn(folder)) utimesSync(file, new Date(), new Date())
  },
}

const MANY_FILES = `${MANY.toLocaleString('en')} files`

const writeMany: Change = (folder, next) => {
  for (let n = 0; n < MANY; n++) {
    const index = Math.floor(n / FILES_PER_FOLDER)
    const parent = join(folder, `${Math.floor(index / FILES_PER_FOLDER)}/${index % FILES_PER_FOLDER}`)
    if (n % FILES_PER_FOLDER === 0) mkdirSync(parent, { recursive: true })
    writeFileSync(join(parent, `${n}`), next(TINY_BYTES))
  }
}
const changeOne: Change = (folder, next) => writeFileSync(join(folder, '0/0/0'), next(TINY_BYTES))

const UNITS = ['s', 'MiB added', 'peak MB'] as const
/** Only `save` has a peer. */
const PEER_UNITS = ['peer CPU s', 'peer peak MB'] as const

type Sample = Record<'night' | 'side', string> & Record<(typeof UNITS | typeof PEER_UNITS)[number], number>

/** Runs the nights on a new peer, and then the restore, whose row has the name `restore`. */
async function runRound(
  round: number,
  nights: readonly (readonly [string, Change])[],
  restore: string,
): Promise<Sample[]> {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer()
  await cluster.startFixed()
  const at = (name: string) => join(cluster.folder, name)
  const env = { XDG_CACHE_HOME: at('cache'), RESTIC_REPOSITORY: at('restic'), RESTIC_PASSWORD: 'benchmark' }
  /** Returns the peak memory in MB. */
  const run = async (...words: string[]): Promise<number> => {
    const { code, stderr } = await runCommand('time', ['-f', '%M', ...words], { env, timeoutMs: 3_600_000 })
    if (code !== 0) throw new Error(`${words.join(' ')}: ${stderr}`)
    return (Number(stderr.trim().split('\n').at(-1)) * 1024) / 1e6
  }
  await run('restic', 'init')
  const ctl = [CTL, '--host', peer.restUrl]
  const [files, restored] = [at('files'), at('restored')]
  const sides = [
    {
      side: 'save',
      store: peer.setup.folder,
      save: [...ctl, 'save', files],
      restore: [...ctl, 'get', '-o', restored, 'files'],
      copy: restored,
    },
    {
      side: 'restic',
      store: at('restic'),
      save: ['restic', 'backup', files],
      restore: ['restic', 'restore', 'latest', '--target', restored],
      copy: join(restored, files),
    },
  ]
  const next = noise(`backup ${round}`)
  const samples: Sample[] = []
  const measure = async (night: string, { side, store }: (typeof sides)[number], words: readonly string[]) => {
    spawnSync('sync', ['-f', cluster.folder])
    await untilIdle(cluster)
    const before = bytesIn(store)
    const cpuBefore = cpuMs(peer)
    // This resets the peak to the current size.
    writeFileSync(`/proc/${peer.pid}/clear_refs`, '5')
    const { ms, value } = await timed(() => run(...words))
    const ofPeer = { 'peer CPU s': (cpuMs(peer) - cpuBefore) / 1_000, 'peer peak MB': memoryMb(peer).peak }
    samples.push({
      night,
      side,
      s: ms / 1_000,
      'MiB added': (bytesIn(store) - before) / MIB,
      'peak MB': value,
      ...ofPeer,
    })
  }
  for (const [i, [night, change]] of nights.entries()) {
    change(files, next)
    for (const side of rotated(sides, round + i)) await measure(night, side, side.save)
  }
  for (const side of rotated(sides, round)) {
    await measure(restore, side, side.restore)
    await run('diff', '-rq', files, side.copy)
    rmSync(restored, { recursive: true })
  }
  return samples
}

async function main(): Promise<void> {
  const missing = ['restic', 'time'].filter((program) => spawnSync(program, ['--help']).error)
  if (missing.length > 0) return console.error(`not measuring backups: install ${missing.join(' and ')}`)
  const samples: Sample[] = []
  for (let round = 0; round < ROUNDS; round++)
    samples.push(...(await runRound(round, Object.entries(NIGHTS), 'restore')))
  const changes = Array.from({ length: ROUNDS }, () => [`${MANY_FILES}, one changed`, changeOne] as const)
  if (MANY > 0)
    samples.push(
      ...(await runRound(0, [[`${MANY_FILES}, the first night`, writeMany], ...changes], `${MANY_FILES}, restore`)),
    )
  const columns = [
    ...UNITS.flatMap((unit) => ['save', 'restic'].map((side) => ({ side, unit }))),
    ...PEER_UNITS.map((unit) => ({ side: 'save', unit })),
  ]
  printHead(
    ROUNDS,
    columns.map(({ side, unit }) => `${side}, ${unit}`),
  )
  for (const [night, all] of Map.groupBy(samples, ({ night }) => night))
    printRow([
      night,
      ...columns.map(({ side, unit }) => spread(all.flatMap((each) => (each.side === side ? each[unit] : [])))),
    ])
}

if (String(values.only).split(',').includes('backup')) await main()
