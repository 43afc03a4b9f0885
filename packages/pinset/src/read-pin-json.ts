import { type CidText, cidIn, cidTypoHint, pinReader } from '@cluster/interface'
import { canonicalCid, multiaddrToBytes, parsePeerId } from '@cluster/runtime/forms'

/** Reads pins as `state export` and `storedPinJson` write them (docs/internals/go/cluster.md#pins-as-json). */

const NUMBER = '(-?(?:0|[1-9]\\d{0,8}))'
const TEXT = '"([^"\\\\\\x00-\\x1f]*)"'
const LIST = '(null|\\[[^\\]]*\\])'
/** Matches a pin's JSON line in the exact layout that `storedPinJson` and Go write, if it has no escaped characters. */
const USUAL_LINE = new RegExp(
  `^\\{"replication_factor_min":${NUMBER},"replication_factor_max":${NUMBER},"name":${TEXT},"mode":${TEXT}` +
    `,"shard_size":${NUMBER},"user_allocations":null,"expire_at":${TEXT},"metadata":(null|\\{[^}]*\\})` +
    `,"pin_update":(?:null|${TEXT}),"origins":${LIST},"cid":${TEXT},"type":${TEXT},"allocations":${LIST}` +
    `,"max_depth":${NUMBER},"reference":(?:null|${TEXT}),"timestamp":${TEXT}\\}$`,
)

/**
 * Equivalent to `JSON.parse`, but twice as fast for lines in the layout that exports use. An import spends most of its
 * time here.
 */
export const parsePinLine = (line: string): unknown => {
  const values = USUAL_LINE.exec(line)
  if (values === null) return JSON.parse(line)
  const valueAt = (i: number): unknown => (values[i] === '[]' ? [] : JSON.parse(values[i] ?? 'null'))
  return {
    replication_factor_min: Number(values[1]),
    replication_factor_max: Number(values[2]),
    name: values[3],
    mode: values[4],
    shard_size: Number(values[5]),
    user_allocations: null,
    expire_at: values[6],
    metadata: valueAt(7),
    pin_update: values[8] ?? null,
    origins: valueAt(9),
    cid: values[10],
    type: values[11],
    allocations: valueAt(12),
    max_depth: Number(values[13]),
    reference: values[14] ?? null,
    timestamp: values[15],
  }
}

/** Returns the canonical form of a CID. Throws if it is invalid, with a hint if the typo is recognizable. */
const readCid = (text: string): CidText => {
  const cid = cidIn(text)
  try {
    return canonicalCid(cid)
  } catch (err) {
    const hint = cidTypoHint(cid)
    throw hint === undefined ? err : new TypeError(hint, { cause: err })
  }
}

/** Converts parsed JSON to a pin. Missing keys get their defaults. Errors name the invalid key and its value. */
export const pinFromJson = pinReader({
  cid: readCid,
  peer: parsePeerId,
  address: multiaddrToBytes,
})
