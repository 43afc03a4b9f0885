import { ClusterError } from '@cluster/interface'

/** Returns the configuration value at a path such as `Datastore/StorageMax`. Throws IPFS_FAILED if it is not set. */
export const configValue = (path: string, config: Readonly<Record<string, unknown>>): unknown => {
  const keys = path.split('/').filter((key) => key !== '')
  if (keys.length === 0) throw new ClusterError('BAD_REQUEST', { why: 'invalid path: the configuration key is empty' })
  let value: unknown = config
  for (const key of keys) {
    if (value === null || typeof value !== 'object' || !Object.hasOwn(value, key)) {
      throw new ClusterError('IPFS_FAILED', { why: `key not found in configuration: ${path}` })
    }
    value = Reflect.get(value, key)
  }
  return value
}
