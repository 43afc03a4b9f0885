import { newOperation, type Operation, PLAIN_SHAPE } from '../../src/tracker/operation.ts'

export const waiting = (cid: string, shape = PLAIN_SHAPE): Operation =>
  newOperation(cid, { kind: 'pin', account: '', createdAt: 1, isBulk: false, shape, allocations: [] }, 2, 3)
