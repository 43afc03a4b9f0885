/** The keys of service.json that can be reloaded at runtime. All others need a restart. */
export const LIVE_KEYS: ReadonlySet<string> = new Set([
  ...['replication_factor_min', 'replication_factor_max', 'disable_repinning', 'repin_grace_period'].map(inCluster),
  ...['state_sync_interval', 'pin_recover_interval', 'log_level'].map(inCluster),
  ...['scrub_interval', 'scrub_bytes_per_second'].map(inCluster),
  ...['backup_interval', 'backup_folder', 'backups_keep', 'backup_pin'].map(inCluster),
  ...['webhooks', 'webhook_alert_delay'].map(inCluster),
  'informer.tags.tags',
  ...['ssl_cert_file', 'ssl_key_file'].map((key) => `api.gateway.${key}`),
  ...['restapi', 'pinsvcapi'].flatMap((api) =>
    [
      'basic_auth_credentials',
      'headers',
      'ssl_cert_file',
      'ssl_key_file',
      'cors_allowed_origins',
      'cors_allowed_methods',
      'cors_allowed_headers',
      'cors_exposed_headers',
      'cors_allow_credentials',
      'cors_max_age',
    ].map((key) => `api.${api}.${key}`),
  ),
])

function inCluster(key: string): string {
  return `cluster.${key}`
}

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
