import { type Pin, PinType } from '@cluster/interface'

/** Whether the blocks below the root belong to a pin. Those of sharded content are held by its shards. */
export const isRecursive = ({ type, maxDepth }: Pin): boolean => type === PinType.meta || maxDepth !== 0
