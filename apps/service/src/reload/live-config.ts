import { isDeepStrictEqual } from 'node:util'
import type { ConfigChange, ConfigReload } from '@cluster/interface'
import { allocationWarnings } from '../config/allocation-metrics.ts'
import { publicJson } from '../config/redact.ts'
import { type ServiceConfig, serviceSchema } from '../config/schema.ts'
import type { Settings } from '../config/show.ts'
import { type Json, type JsonObject, leaves, setAt, valueAt } from '../config/walk.ts'
import { fileOf } from '../config/write.ts'
import { warningLine } from '../daemon/start-warnings.ts'
import { isLive } from './live-keys.ts'

/**
 * A listener that applies a reloaded configuration. Only the reloadable keys differ from the previous configuration.
 * The listener returns any changes that it finds outside service.json, such as a renewed TLS certificate.
 */
type Apply = (config: ServiceConfig) => Promise<readonly ConfigChange[]>

const FIELDS = [...leaves(serviceSchema)]

/** The reloadable configuration of a running peer. */
export class LiveConfig {
  #settings: Settings
  readonly #load: () => Promise<Settings>
  readonly #listeners = new Set<Apply>()
  #latest: Promise<unknown> = Promise.resolve()

  /** `load` reads the files and throws if they are invalid. */
  constructor(settings: Settings, load: () => Promise<Settings>) {
    this.#settings = settings
    this.#load = load
  }

  /** The effective configuration. */
  get config(): ServiceConfig {
    return this.#settings.config
  }

  /** The effective configuration with the source of each value. */
  get settings(): Settings {
    return this.#settings
  }

  /** Adds a listener that applies a reloaded configuration. Returns a function that removes the listener. */
  onChange(apply: Apply): () => Promise<void> {
    this.#listeners.add(apply)
    return async () => void this.#listeners.delete(apply)
  }

  /** Reloads the files. Throws CONFIG_INVALID, CONFIG_MISSING or CONFIG_UNREACHABLE, in which case nothing changes. */
  reload(): Promise<ConfigReload> {
    const reloading = this.#latest.then(() => this.#reload())
    // Ignore errors here, because `#latest` only serves to make the next reload wait for this one. The caller still
    // receives the errors through `reloading`.
    this.#latest = reloading.catch(() => undefined)
    return reloading
  }

  async #reload(): Promise<ConfigReload> {
    const { config: fresh, origins: freshOrigins } = await this.#load()
    const [before, after] = [fileOf(this.config), fileOf(fresh)]
    const next = structuredClone(this.config)
    const origins = new Map(this.#settings.origins)
    const reload = { changed: [] as ConfigChange[], restart: [] as ConfigChange[] }
    for (const { path, meta } of FIELDS) {
      const [old, now] = [valueAt(before, path), valueAt(after, path)]
      if (isDeepStrictEqual(old, now)) continue
      const key = path.join('.')
      const what = meta.secret ? 'has changed' : `${shown(now)}, was ${shown(old)}`
      if (isLive(key, old, now)) {
        reload.changed.push({ key, what })
        // The cast is safe: a configuration has the same keys as its file, and only the types of the values differ.
        setAt(next as unknown as JsonObject, path, valueAt(fresh as unknown as JsonObject, path) ?? null)
        origins.set(key, freshOrigins.get(key) ?? 'default')
      } else reload.restart.push({ key, what })
    }
    for (const apply of this.#listeners) reload.changed.push(...(await apply(next)))
    this.#settings = { config: next, origins }
    // Tags apply at once, but `allocate_by` does not, so even a correct file can leave this peer ineligible.
    const isFileCorrect = allocationWarnings(fresh).length === 0
    const warnings = allocationWarnings(next).map(({ text, fix }) =>
      warningLine({ text, fix: isFileCorrect ? 'restart the peer' : fix }),
    )
    return warnings.length === 0 ? reload : { ...reload, warnings }
  }
}

const shown = (value: Json | undefined): string => (value === undefined ? 'absent' : publicJson(value))
