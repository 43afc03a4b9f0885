import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { errorText, isObject } from '@cluster/interface'
import { UsageError } from './usage-error.ts'

type Json = Readonly<Record<string, unknown>>

/** A plugin in the package.json of a plugin directory. */
export interface InstalledPlugin {
  readonly name: string
  /** The directory of a linked plugin. */
  readonly link: string | undefined
  /** The version or location under which npm lists the plugin. */
  readonly spec: string | undefined
  /** Whether oclif lists the plugin, too. Releases up to 1.0.0 only left it in npm's `dependencies`. */
  readonly isRegistered: boolean
}

const objectOf = (value: unknown): Json => (isObject(value) ? value : {})

function readPackage(folder: string): { json: Json; dependencies: Json; registered: Json[] } {
  const file = join(folder, 'package.json')
  try {
    const json = existsSync(file) ? objectOf(JSON.parse(readFileSync(file, 'utf8'))) : {}
    const { plugins } = objectOf(json.oclif)
    return {
      json,
      dependencies: objectOf(json.dependencies),
      registered: Array.isArray(plugins) ? plugins.map(objectOf) : [],
    }
  } catch (err) {
    throw new UsageError(`${file}: ${errorText(err)}`, { cause: err })
  }
}

/** Lists the plugins that are installed in or linked to a directory. Throws UsageError. */
export function installed(folder: string): readonly InstalledPlugin[] {
  const { dependencies, registered } = readPackage(folder)
  const names = new Set([...Object.keys(dependencies), ...registered.map(({ name }) => String(name))])
  return [...names].map((name) => {
    const entry = registered.find((each) => each.name === name)
    const spec = dependencies[name]
    return {
      name,
      link: entry?.type === 'link' ? String(entry.root) : undefined,
      spec: typeof spec === 'string' ? spec : undefined,
      isRegistered: entry !== undefined,
    }
  })
}

/** Adds the plugins that only npm lists to oclif's list, which is created if necessary. */
export function registerAll(folder: string): void {
  const missing = installed(folder)
    .filter(({ isRegistered }) => !isRegistered)
    .map(({ name, spec = '' }) => ({ name, type: 'user', ...(spec.includes(':') ? { url: spec } : { tag: 'latest' }) }))
  const { json, registered } = readPackage(folder)
  const oclif = { schema: 1, plugins: [...registered, ...missing] }
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ private: true, ...json, oclif }, null, 2))
}
