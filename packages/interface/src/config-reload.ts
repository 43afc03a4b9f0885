/** A setting of a peer, with the value that is in effect. */
export interface ConfigValue {
  /** A key of service.json, as `cluster.replication_factor_min`. */
  readonly key: string
  /** The value as JSON, since it may be of any type. For a secret, this only says that it is set. */
  readonly value: string
  /** Where the value comes from: a file, a variable or a flag, or `default`. */
  readonly origin: string
}

export interface ConfigChange {
  /** A key of service.json, as `cluster.replication_factor_min`. */
  readonly key: string
  /** Describes the change. A secret value is left out. */
  readonly what: string
}

/** The result of reading service.json again while the peer runs. */
export interface ConfigReload {
  /** The changes that are in effect now. */
  readonly changed: readonly ConfigChange[]
  /** The changes that need a restart. */
  readonly restart: readonly ConfigChange[]
}
