import { bytesOfKey, type Change, keyOfBytes, type Write } from '@cluster/crdt'
import type { BatchedWrite, Pin, PinWrite } from '@cluster/interface'
import { decodePinRecord, encodePinRecord } from '@cluster/pinset'
import { cidFromBytes, cidToBytes } from '@cluster/runtime/forms'

/** Encodes a pin or unpin as Go does. Throws if a CID, peer ID or multiaddress is invalid. */
export const writeOf = ({ type, pin }: BatchedWrite, operation?: string): Write => ({
  key: keyOfBytes(cidToBytes(pin.cid)),
  value: type === 'pin' ? encodePinRecord(pin) : undefined,
  note: operation,
})

/** Decodes a value of the CRDT. Undefined if it is not a pin, since the pinset ignores those too. */
export function pinAt(key: string, value: Uint8Array | undefined): Pin | undefined {
  try {
    return pinWriteOf({ key, value, sequence: 0 }).pin
  } catch {
    return undefined
  }
}

const OPERATION = /^[ -~]{1,255}$/

/** Decodes a change of the CRDT. Throws if the key is not a CID, or the value is not a pin. */
export function pinWriteOf({ sequence: index, key: text, value, note }: Change): PinWrite {
  const key = bytesOfKey(text)
  if (key === undefined) throw new TypeError('the key is not a CID')
  const cid = cidFromBytes(key)
  const operation = note !== undefined && OPERATION.test(note) ? note : undefined
  // As in Go, the key decides which CID is pinned. The pin store takes the CID from the start of the record.
  const pin = value && decodePinRecord(value, cid)
  const record = pin && (startsWithCid(value, key) ? value : encodePinRecord(pin))
  return { index, term: 0, cid, key, value: record, pin, operation }
}

const startsWithCid = (record: Uint8Array, cid: Uint8Array): boolean =>
  record[0] === 0x0a && record[1] === cid.length && cid.length < 0x80 && cid.every((byte, i) => record[i + 2] === byte)
