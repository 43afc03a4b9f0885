import { type CidText, type Pin, pinOf } from '@cluster/interface'
import { type Entry, EntryType } from '@cluster/raft'
import { encodeLogOp } from '../src/log/log-op.ts'

export { cidOf, PEERS } from '@cluster/pinset/harness'

export const command = (index: number, data: Uint8Array): Entry => ({ index, term: 1, type: EntryType.command, data })
export const pinEntry = (index: number, pin: Pin): Entry => command(index, encodeLogOp({ type: 'pin', pin }))
export const unpinEntry = (index: number, cid: CidText): Entry =>
  command(index, encodeLogOp({ type: 'unpin', pin: pinOf(cid) }))
