import type { BlockKey } from '@cluster/connector-kit'

export interface StoredBlock {
  key: BlockKey
  data: Uint8Array
}
