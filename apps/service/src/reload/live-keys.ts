const keysOf = (apis: readonly string[], keys: readonly string[]): readonly string[] =>
  apis.flatMap((api) => keys.map((key) => `api.${api}.${key}`))

/** The keys of service.json that can be reloaded at runtime. All others need a restart. */
export const LIVE_KEYS: ReadonlySet<string> = new Set([
  'cluster.replication_factor_min',
  'cluster.replication_factor_max',
  'cluster.disable_repinning',
  'cluster.repin_grace_period',
  'cluster.state_sync_interval',
  'cluster.pin_recover_interval',
  'cluster.log_level',
  'cluster.scrub_interval',
  'cluster.scrub_bytes_per_second',
  'cluster.backup_interval',
  'cluster.backup_folder',
  'cluster.backups_keep',
  'cluster.backup_pin',
  'cluster.webhooks',
  'cluster.webhook_alert_delay',
  'informer.tags.tags',
  'api.s3.domains',
  ...keysOf(['gateway', 'restapi', 'pinsvcapi', 's3'], ['ssl_cert_file', 'ssl_key_file']),
  ...keysOf(['restapi', 'pinsvcapi'], ['basic_auth_credentials', 'headers']),
  ...keysOf(
    ['restapi', 'pinsvcapi', 's3'],
    [
      'cors_allowed_origins',
      'cors_allowed_methods',
      'cors_allowed_headers',
      'cors_exposed_headers',
      'cors_allow_credentials',
      'cors_max_age',
    ],
  ),
])

/**
 * Matches the settings that hold the paths of TLS files. A reload can replace one path with another, but cannot add or
 * remove a path, because TLS cannot be enabled or disabled while a server is listening.
 */
const TLS_KEYS = /\.ssl_(cert|key)_file$/

export const isLive = (key: string, before: unknown, after: unknown): boolean =>
  LIVE_KEYS.has(key) &&
  // An undefined value means that the key's section was added or removed. That starts or stops a component, which needs
  // a restart.
  before !== undefined &&
  after !== undefined &&
  !(TLS_KEYS.test(key) && (before === '' || after === ''))
