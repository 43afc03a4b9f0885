import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { kuboMissing } from '@cluster/testkit'
import { CTL, SERVICE } from '../src/command.ts'
import { printHead, printRow, programsIn, rotated, spread } from './comparison.ts'
import type { Side } from './content-clusters.ts'
import { goPrograms } from './go-peers.ts'
import { option } from './options.ts'

/** The columns that `--sides` and `--beside` choose. */
export async function chooseSides(): Promise<Side[]> {
  const [go, beside] = [goPrograms(), option('beside')]
  const variants = (prefix: string, title: string, programs: Side['programs']): Side[] => [
    { name: `${prefix}kubo`, title: `${title} with Kubo`, kind: 'kubo', programs },
    { name: `${prefix}embedded`, title: `${title}, embedded`, kind: 'embedded', programs },
  ]
  const all: Side[] = [
    ...(go ? [{ name: 'go', title: 'Go with Kubo', kind: 'go' as const, programs: go }] : []),
    ...variants('', 'ours', { service: SERVICE, ctl: CTL }),
    ...(beside ? variants('earlier-', 'earlier', programsIn(beside)) : []),
  ]
  const available = all.map(({ name }) => name)
  const names = option('sides')?.split(',') ?? available
  const unknown = names.find((name) => !available.includes(name))
  if (unknown !== undefined) {
    const fix = `choose from ${available.join(', ')}; GO_CLUSTER_SERVICE and --beside add more`
    throw new RangeError(`--sides: there is no side ${JSON.stringify(unknown)}: ${fix}`)
  }
  const chosen = all.filter(({ name }) => names.includes(name))
  const missing = chosen.some(({ kind }) => kind !== 'embedded') ? await kuboMissing() : undefined
  if (missing === undefined) return chosen
  console.error(`measuring only embedded nodes: ${missing}`)
  return chosen.filter(({ kind }) => kind === 'embedded')
}

/** The values of one side in one round, by the title of their line in the table. */
export type Results = Map<string, number>

/** The results of one round, by the name of the side. */
export type Round = ReadonlyMap<string, Results>

export interface Comparison<Content> {
  /** Writes the content of a round into an empty folder. */
  write(folder: string, round: number): Promise<Content>
  /** Starts a new cluster, and measures it. */
  run(side: Side, content: Content, round: number): Promise<{ results: Results; pinned: ReadonlySet<string> }>
}

/** All sides add the same content, each to a cluster that runs alone. */
export async function runRound<Content>(
  sides: readonly Side[],
  round: number,
  { write, run }: Comparison<Content>,
): Promise<Round> {
  const folder = await mkdtemp(join(tmpdir(), 'bench-content-'))
  try {
    const content = await write(folder, round)
    const bySide = new Map<string, Results>()
    const pinsets = new Set<string>()
    for (const side of rotated(sides, round)) {
      const { results, pinned } = await run(side, content, round)
      if (pinsets.add([...pinned].sort().join()).size > 1)
        throw new Error(`${side.title} gave the same content other CIDs`)
      bySide.set(side.name, results)
    }
    return bySide
  } finally {
    await rm(folder, { recursive: true })
  }
}

export interface Table {
  /** Prints the results of this title, if any side has them. */
  printValues(title: string): void
  /** Prints the seconds of a row, and their ratios to Go's and to the earlier build's. */
  printTimes(row: { readonly name: string; readonly title: string }): void
}

/** Prints the head of the table. */
export function startTable(sides: readonly Side[], rounds: readonly Round[]): Table {
  const print = (title: string, sample: (round: Round, side: string) => number | undefined) => {
    const cells = sides.map(({ name }) => spread(rounds.flatMap((round) => sample(round, name) ?? [])))
    if (cells.some((cell) => cell !== '')) printRow([title, ...cells])
  }
  const printValues = (title: string) => print(title, (round, side) => round.get(side)?.get(title))
  printHead(
    rounds.length,
    sides.map(({ title }) => title),
  )
  return {
    printValues,
    printTimes({ name, title }) {
      printValues(`${title}, s`)
      // Compute ratios per round, since the speed of a shared machine varies from minute to minute.
      const printRatio = (to: string, baseOf: (side: string) => string) =>
        print(`${name}: ratio to ${to}`, (round, side) => {
          const [own, base] = [side, baseOf(side)].map((each) => round.get(each)?.get(`${title}, s`))
          return side !== 'go' && own && base ? own / base : undefined
        })
      printRatio('Go', () => 'go')
      printRatio('the earlier build', (side) => `earlier-${side}`)
    },
  }
}
