import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { errorText, isObject } from '@cluster/interface'
import { UsageError } from './usage-error.ts'

type Json = Readonly<Record<string, unknown>>

const objectOf = (value: unknown): Json => (isObject(value) ? value : {})

const readPackage = (folder: string): Json => {
  const file = join(folder, 'package.json')
  if (!existsSync(file)) return {}
  try {
    return objectOf(JSON.parse(readFileSync(file, 'utf8')))
  } catch (err) {
    throw new UsageError(`${file}: ${errorText(err)}`, { cause: err })
  }
}

/**
 * Returns the packages installed in a directory. Each package name maps to the version or path that was requested at
 * installation.
 */
export const installed = (folder: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(objectOf(readPackage(folder).dependencies)).map(([name, wanted]) => [name, String(wanted)]),
  )
