import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The suffix of a test file decides its project and its command: docs/internals/testing.md#suffixes. */

export const ROOT = join(import.meta.dirname, '../..')

export const COMMANDS = ['test', 'test:full', 'test:long', 'test:mutants'] as const
export type Command = (typeof COMMANDS)[number]

/**
 * The Vitest projects. Each but `unit` is also a suffix. They start in this order, from the longest files to the
 * shortest, because a long file that starts last leaves the other CPUs idle.
 */
export const PROJECTS = ['sim', 'slow', 'kubo', 'interop', 'e2e', 'integration', 'unit', 'smoke', 'timed'] as const
export type Project = (typeof PROJECTS)[number]

export interface TestFile {
  /** The path from the repository's root. */
  readonly path: string
  readonly project: Project
  readonly command: Command
}

function commandOf(project: Project, path: string): Command {
  if (path.endsWith('.long.test.ts')) return 'test:long'
  if (path.endsWith('.mutants.test.ts')) return 'test:mutants'
  return project === 'unit' || project === 'smoke' ? 'test' : 'test:full'
}

/** Returns the glob patterns that select a project's files. */
export function patternsOf(project: Project): { include: string[]; exclude: string[] } {
  const named = (name: string) => ['{apps,packages,tests}/*/test', 'tools'].map((folder) => `${folder}/**/${name}`)
  const suffixed = (suffix: string) => named(`*.${suffix}{,.long,.mutants}.test.ts`)
  const exclude = ['**/node_modules/**']
  if (project !== 'unit') return { include: suffixed(project), exclude }
  return { include: named('*.test.ts'), exclude: [...exclude, ...PROJECTS.flatMap(suffixed)] }
}

/** Returns all test files, sorted by path. */
export const listFiles = (): TestFile[] =>
  PROJECTS.flatMap((project) => {
    const { include, exclude } = patternsOf(project)
    return globSync(include, { cwd: ROOT, exclude }).map((path) => ({
      path,
      project,
      command: commandOf(project, path),
    }))
  }).sort((a, b) => (a.path < b.path ? -1 : 1))

/** Returns the files for one of `count` machines. Shards are numbered from 1. */
export const shardOf = (files: readonly TestFile[], shard: number, count: number): TestFile[] =>
  files.filter((_, i) => i % count === shard - 1)

/** Whether a file takes its inputs from `TEST_SEED`, which it gets through fast-check. */
export const isSeeded = ({ path }: TestFile): boolean =>
  /^import .* from 'fast-check'$/m.test(readFileSync(join(ROOT, path), 'utf8'))
