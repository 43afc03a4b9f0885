import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import type { Invariant } from './world.ts'

interface Edit {
  /** Relative to the sources of this package. */
  readonly file: string
  readonly right: string
  readonly wrong: string
}

export interface Mutant {
  readonly bug: string
  readonly edits: readonly Edit[]
  readonly violates: Invariant
  /** A seed that showed it when it was last looked for. */
  readonly seed: number
}

/** Bugs that the simulation must catch. */
export const MUTANTS: Readonly<Record<string, Mutant>> = {}

/** Changes the sources as they are loaded. Throws if an edit no longer applies. */
export function plant(name: string): void {
  const mutant = Object.hasOwn(MUTANTS, name) ? MUTANTS[name] : undefined
  if (mutant === undefined) throw new RangeError(`no mutant is called ${name}: try ${Object.keys(MUTANTS).join(', ')}`)
  const sources = new Map<string, string>()
  for (const { file, right, wrong } of mutant.edits) {
    const url = new URL(`../../src/${file}`, import.meta.url)
    const pieces = (sources.get(url.href) ?? readFileSync(url, 'utf8')).split(right)
    if (pieces.length !== 2)
      throw new Error(`${file} has "${right}" ${pieces.length - 1} times, not once: update ${name} in mutants.ts`)
    sources.set(url.href, pieces.join(wrong))
  }
  registerHooks({
    load(url, context, nextLoad) {
      const source = sources.get(url)
      return source === undefined ? nextLoad(url, context) : { format: 'module-typescript', source, shortCircuit: true }
    },
  })
}
