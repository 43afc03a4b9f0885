import { isDeepStrictEqual } from 'node:util'
import * as z from 'zod'
import { type Environment, variableOf } from './environment.ts'
import type { ConfigWarning } from './load.ts'
import { initFile, type ServiceConfig, serviceSchema } from './schema.ts'
import { leaves, valueAt } from './walk.ts'
import { fileOf } from './write.ts'

/** Warns about keys that were changed by the user but have no effect. */
export function withoutEffectWarnings(config: ServiceConfig, env: Environment): readonly ConfigWarning[] {
  const file = fileOf(config)
  const usual = fileOf(serviceSchema.parse(initFile()))
  const isUsual = (path: readonly string[]) => isDeepStrictEqual(valueAt(file, path), valueAt(usual, path))
  return [...leaves(serviceSchema)].flatMap(({ path, schema, meta: { noEffect, tiedTo, formerInit } }) => {
    if (noEffect === undefined || isUsual(path)) return []
    if (tiedTo !== undefined && !isUsual([...path.slice(0, -1), tiedTo])) return []
    const value = valueAt(file, path)
    if (formerInit !== undefined && value === formerInit) return []
    const absent = z.safeParse(schema, undefined)
    if (absent.success && isDeepStrictEqual(value, z.encode(schema, absent.data))) return []
    const name = variableOf(path)
    const fix = env[name] ? `unset ${name}` : `write ${JSON.stringify(valueAt(usual, path))}, as \`init\` does`
    return [{ text: `${path.join('.')} is ${JSON.stringify(value)}, without any effect: ${noEffect}`, fix }]
  })
}
