import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isClusterError } from '@cluster/interface'
import type { Environment } from '../../src/config/environment.ts'
import { readConfig } from '../../src/config/load.ts'
import { isObject, type Json, type JsonObject, setAt, valueAt } from '../../src/config/walk.ts'

const GOLDEN = join(import.meta.dirname, '..', 'golden')

export const goldenText = (name: string): string => readFileSync(join(GOLDEN, 'files', name), 'utf8')

export interface GoldenRun {
  name: string
  setup: string
  argv: string[]
  env: Record<string, string>
  stdin: string | null
  exit: number | null
  stdout: string
  stderr: string
  files_after?: Record<string, string>
}

export const goldenRun = (name: string): GoldenRun =>
  JSON.parse(readFileSync(join(GOLDEN, 'cli', `${name}.json`), 'utf8'))

/** The output of Go's `init --consensus raft`. */
export const goldenFile = (): JsonObject => JSON.parse(goldenText('service.json'))

/** Returns the service.json recorded from Go's `init`, with some keys changed. `undefined` removes a key. */
export function changed(changes: Readonly<Record<string, Json | undefined>>): JsonObject {
  const file = goldenFile()
  for (const [path, value] of Object.entries(changes)) {
    const keys = path.split('.')
    if (value !== undefined) setAt(file, keys, value)
    else {
      const parent = valueAt(file, keys.slice(0, -1))
      if (isObject(parent)) delete parent[keys.at(-1) ?? '']
    }
  }
  return file
}

export const read = (file: JsonObject, env: Environment = {}) => readConfig(file, 'service.json', '/conf', env).config

/** Returns the problems for which a file is rejected. */
export function problemsOf(file: JsonObject, env: Environment = {}): readonly string[] {
  try {
    read(file, env)
  } catch (err) {
    if (isClusterError(err, 'CONFIG_INVALID')) return err.data.problems
    throw err
  }
  return []
}
