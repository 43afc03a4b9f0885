import type { ConfigValue } from '@cluster/interface'
import type { LoadedConfig } from './load.ts'
import { publicJson } from './redact.ts'
import { serviceSchema } from './schema.ts'
import { leaves, valueAt } from './walk.ts'
import { fileOf } from './write.ts'

/** A configuration and the source of each of its values. */
export type Settings = Pick<LoadedConfig, 'config' | 'origins'>

/** Yields every key that has a value, with secrets redacted. */
export function* shownValues({ config, origins }: Settings): Generator<ConfigValue> {
  const file = fileOf(config)
  for (const { path, meta } of leaves(serviceSchema)) {
    const value = valueAt(file, path)
    if (value === undefined) continue
    const key = path.join('.')
    yield { key, value: publicJson(value, meta.secret), origin: origins.get(key) ?? 'default' }
  }
}
