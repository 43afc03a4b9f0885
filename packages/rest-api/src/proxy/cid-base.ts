import type { CidText } from '@cluster/interface'
import { CHARACTERS_MAX, CID_BASES } from '@cluster/runtime/forms'
import { base32 } from 'multiformats/bases/base32'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'
import type { Parameters } from './parameters.ts'

/** Returns a function that formats CIDs in the base given by `cid-base`. By default they are unchanged. */
export const cidWriter = (parameters: Parameters): ((cid: CidText) => string) => {
  const wanted = parameters.text('cid-base')
  const upgrades = parameters.is('upgrade-cidv0-in-output')
  if (!wanted && !upgrades) return (cid) => cid
  const base = wanted ? CID_BASES.find(({ name }) => name === wanted) : base32
  if (base === undefined) {
    const known = CID_BASES.map(({ name }) => name).join(', ')
    return parameters.reject('cid-base', `cannot be ${JSON.stringify(wanted)}: must be one of ${known}`)
  }
  // CIDv0 only exists in base58.
  const staysV0 = base === base58btc && !upgrades
  return (text) => {
    // Only an inline block has a longer CID. Base58 and base36 would take quadratic time for it.
    if (text.length > CHARACTERS_MAX) return text
    const cid = CID.parse(text)
    return cid.version === 0 && staysV0 ? text : cid.toV1().toString(base.encoder)
  }
}
