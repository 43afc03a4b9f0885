import type { ConfigValue } from '@cluster/interface'
import type { LoadedConfig } from './load.ts'
import { serviceSchema } from './schema.ts'
import { publicUrl } from './source.ts'
import { type Json, leaves, valueAt } from './walk.ts'
import { fileOf, HIDDEN_VALUE } from './write.ts'

/** A configuration and the source of each of its values. */
export type Settings = Pick<LoadedConfig, 'config' | 'origins'>

/** Yields every key that has a value, with secrets redacted. */
export function* shownValues({ config, origins }: Settings): Generator<ConfigValue> {
  const file = fileOf(config)
  for (const { path, meta } of leaves(serviceSchema)) {
    const value = valueAt(file, path)
    if (value === undefined) continue
    const key = path.join('.')
    const isHidden = meta.secret && value !== '' && value !== null
    yield { key, value: isHidden ? HIDDEN_VALUE : textOf(value), origin: origins.get(key) ?? 'default' }
  }
}

/** Formats a value without URL credentials: the URL of a trace collector may contain a password. */
const textOf = (value: Json): string =>
  JSON.stringify(value, (_, inner: unknown) => (typeof inner === 'string' ? publicUrl(inner) : inner))
