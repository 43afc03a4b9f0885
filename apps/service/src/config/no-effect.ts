import { isDeepStrictEqual } from 'node:util'
import * as z from 'zod'
import { modeOf } from './consensus.ts'
import { type Environment, variableOf } from './environment.ts'
import { initFile, type ServiceConfig, serviceSchema } from './schema.ts'
import { leaves, valueAt } from './walk.ts'
import type { ConfigWarning } from './warning.ts'
import { fileOf } from './write.ts'

/** Warns about settings that the user has changed but that have no effect. */
export function withoutEffectWarnings(config: ServiceConfig, env: Environment): readonly ConfigWarning[] {
  const file = fileOf(config)
  const initial = fileOf(serviceSchema.parse(initFile('kubo', modeOf(config).name)))
  const isInitial = (path: readonly string[]) => isDeepStrictEqual(valueAt(file, path), valueAt(initial, path))
  return [...leaves(serviceSchema)].flatMap(({ path, schema, meta: { noEffect, tiedTo, formerInit } }) => {
    if (noEffect === undefined || isInitial(path)) return []
    if (tiedTo !== undefined && !isInitial([...path.slice(0, -1), tiedTo])) return []
    const value = valueAt(file, path)
    if (formerInit !== undefined && value === formerInit) return []
    const absent = z.safeParse(schema, undefined)
    if (absent.success && isDeepStrictEqual(value, z.encode(schema, absent.data))) return []
    const name = variableOf(path)
    const fix = env[name] ? `unset ${name}` : `set it to ${JSON.stringify(valueAt(initial, path))}, as \`init\` does`
    return [{ text: `${path.join('.')} is ${JSON.stringify(value)}, but has no effect: ${noEffect}`, fix }]
  })
}
