import { existsSync } from 'node:fs'
import { arch, cpus } from 'node:os'
import { resolve } from 'node:path'
import type { Programs } from '../src/command.ts'

const text = (value: number): string => value.toLocaleString('en', { maximumFractionDigits: value < 10 ? 2 : 0 })

/** Formats the median and the range. */
export function spread(samples: readonly number[]): string {
  const all = samples.toSorted((a, b) => a - b)
  const [min, below, above, max] = [all[0], all[(all.length - 1) >> 1], all[all.length >> 1], all.at(-1)]
  if (min === undefined || below === undefined || above === undefined || max === undefined) return ''
  return all.length === 1 ? text(min) : `${text((below + above) / 2)} (${text(min)} to ${text(max)})`
}

/** Prints a row of a Markdown table. */
export const printRow = (cells: readonly string[]): void => console.log(`| ${cells.join(' | ')} |`)

/** Prints the hardware and the head of a Markdown table. */
export function printHead(rounds: number, columns: readonly string[]): void {
  const hardware = `${cpus().length} CPUs (${cpus()[0]?.model}, ${arch()})`
  console.log(`\n${hardware}, Node ${process.versions.node}, ${rounds} ${rounds === 1 ? 'round' : 'rounds'}\n`)
  const head = ['median (min to max)', ...columns]
  printRow(head)
  printRow(head.map(() => '---'))
}

/** The order of the sides in a round. They take turns at going first, since a side's place affects its result. */
export function rotated<T>(sides: readonly T[], round: number): T[] {
  const first = round % sides.length
  return [...sides.slice(first), ...sides.slice(0, first)]
}

/** The programs of another built checkout. */
export function programsIn(checkout: string): Programs {
  const program = (name: string): string => {
    const file = resolve(checkout, `apps/${name}/bin/ipfs-cluster-${name}`)
    // The first release has no launcher scripts.
    return existsSync(file) ? file : `${file}.cjs`
  }
  return { service: program('service'), ctl: program('ctl') }
}
