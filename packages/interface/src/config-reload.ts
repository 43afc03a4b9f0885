/** A setting of a peer, with the value that is in effect. */
export interface ConfigValue {
  /** A key of service.json, such as `cluster.replication_factor_min`. */
  readonly key: string
  /**
   * The value as JSON, since it may be of any type. A secret is replaced by a placeholder that only shows that it is
   * set.
   */
  readonly value: string
  /** The source of the value: a file, an environment variable, a flag, or `default`. */
  readonly origin: string
}

export interface ConfigChange {
  /** A key of service.json, such as `cluster.replication_factor_min`. */
  readonly key: string
  /** Describes the change. Secret values are omitted. */
  readonly what: string
}

/** The result of reloading service.json while the peer is running. */
export interface ConfigReload {
  /** The changes that are in effect now. */
  readonly changed: readonly ConfigChange[]
  /** The changes that need a restart. */
  readonly restart: readonly ConfigChange[]
  /** Problems of the configuration that is in effect now, each with its fix. Missing if there are none. */
  readonly warnings?: readonly string[]
}
