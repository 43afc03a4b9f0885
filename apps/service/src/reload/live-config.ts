import { isDeepStrictEqual } from 'node:util'
import type { ConfigChange, ConfigReload } from '@cluster/interface'
import { type ServiceConfig, serviceSchema } from '../config/schema.ts'
import type { Settings } from '../config/show.ts'
import { type Json, type JsonObject, leaves, setAt, valueAt } from '../config/walk.ts'
import { fileOf } from '../config/write.ts'
import { isLive } from './live-keys.ts'

/** Goes on with another configuration, of which only live keys have changed. Gives further changes. */
type Apply = (config: ServiceConfig) => Promise<readonly ConfigChange[]>

const FIELDS = [...leaves(serviceSchema)]

/** The configuration of a running peer, which can be read again. */
export class LiveConfig {
  #settings: Settings
  readonly #load: () => Promise<Settings>
  readonly #users = new Set<Apply>()
  #latest: Promise<unknown> = Promise.resolve()

  /** `load` reads the files, and throws if anything in them is wrong. */
  constructor(settings: Settings, load: () => Promise<Settings>) {
    this.#settings = settings
    this.#load = load
  }

  /** The configuration that is in effect. */
  get config(): ServiceConfig {
    return this.#settings.config
  }

  /** The same, with where each value comes from. */
  get settings(): Settings {
    return this.#settings
  }

  /** Adds a listener that applies a reloaded configuration. Gives the function that removes the listener. */
  onChange(apply: Apply): () => Promise<void> {
    this.#users.add(apply)
    return async () => void this.#users.delete(apply)
  }

  /** Reads the files again. Throws CONFIG_INVALID, CONFIG_MISSING, CONFIG_UNREACHABLE, and changes nothing then. */
  reload(): Promise<ConfigReload> {
    const reloading = this.#latest.then(() => this.#reload())
    // The caller gets an error from `reloading`. `#latest` only makes the next reload wait until this one has ended.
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
      const what = meta.secret ? 'is another one' : `${shown(now)}, was ${shown(old)}`
      if (isLive(key, old, now)) {
        reload.changed.push({ key, what })
        // The cast is safe: a configuration has the same keys as its file, and only the types of the values differ.
        setAt(next as unknown as JsonObject, path, valueAt(fresh as unknown as JsonObject, path) ?? null)
        origins.set(key, freshOrigins.get(key) ?? 'default')
      } else reload.restart.push({ key, what })
    }
    for (const apply of this.#users) reload.changed.push(...(await apply(next)))
    this.#settings = { config: next, origins }
    return reload
  }
}

const shown = (value: Json | undefined): string => (value === undefined ? 'absent' : JSON.stringify(value))
