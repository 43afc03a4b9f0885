import { errorText } from '@cluster/interface'
import { type IPNSRecord, unmarshalIPNSRecord } from 'ipns'
import { ipnsSelector } from 'ipns/selector'
import { ipnsValidator } from 'ipns/validator'
import type { CID } from 'multiformats/cid'

async function verified(routingKey: Uint8Array, bytes: Uint8Array): Promise<Uint8Array> {
  await ipnsValidator(routingKey, bytes)
  // The library passes on whatever CBOR value the key's owner has signed.
  const { sequence } = unmarshalIPNSRecord(bytes)
  if (typeof sequence !== 'bigint' || sequence < 0n) throw new Error('its sequence number is not an unsigned integer')
  return bytes
}

/** Returns the newest of the answers that `key` has signed and that are neither expired nor too large. */
export async function bestRecord(key: CID, answers: readonly Uint8Array[]): Promise<IPNSRecord> {
  const routingKey = Buffer.concat([Buffer.from('/ipns/'), key.multihash.bytes])
  const results = await Promise.allSettled(answers.map((bytes) => verified(routingKey, bytes)))
  const valid = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  const best = valid.length === 0 ? undefined : valid[ipnsSelector(routingKey, valid)]
  if (best !== undefined) return unmarshalIPNSRecord(best)
  const failure = results.find((result) => result.status === 'rejected')
  const problem = failure ? `its IPNS record is invalid (${errorText(failure.reason)})` : 'no IPNS record was found'
  throw new Error(`${problem}. Check the key, or publish the name again`)
}
