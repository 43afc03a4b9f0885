import { parseArgs } from 'node:util'

/** The value of `--NAME`. Other options are ignored, since `pnpm bench` passes the same ones to several benchmarks. */
export function option(name: string): string | undefined {
  const value = parseArgs({ options: { [name]: { type: 'string' } }, strict: false }).values[name]
  if (typeof value === 'boolean') throw new RangeError(`--${name} needs a value`)
  return value
}

export function count(name: string, byDefault: number): number {
  const value = Number(option(name) ?? byDefault)
  if (Number.isInteger(value) && value > 0) return value
  throw new RangeError(`--${name} must be a positive integer, not ${option(name)}`)
}

/** Whether `--only` names this row, or is absent. */
export const isChosen = (name: string): boolean => option('only')?.split(',').includes(name) ?? true

/** The chosen rows, and those that they need. */
export const rowsToRun = <Row extends { readonly name: string; readonly needs?: readonly string[] }>(
  all: readonly Row[],
): Row[] =>
  all.filter((row) => all.some((each) => isChosen(each.name) && (each === row || each.needs?.includes(row.name))))
