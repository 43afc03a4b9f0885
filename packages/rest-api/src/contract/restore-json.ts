import { type ErrorCode, jsonString, type RestoredPin } from '@cluster/interface'
import type { Codec } from './codec.ts'
import { asObject, asOptionalString, asString, optionalField } from './json-values.ts'

const CHANGES = ['add', 'change', 'remove', 'keep'] as const satisfies readonly RestoredPin['change'][]

export const restoredPin: Codec<RestoredPin> = {
  name: 'RestoredPin',
  encode: ({ cid, name, change, what, error, code, operation, isUnderReplicated }) =>
    `{"cid":${jsonString(cid)},"name":${jsonString(name)},"change":"${change}","what":${jsonString(what)},"error":${jsonString(error)}` +
    `${optionalField('code', code, jsonString)}${optionalField('operation', operation, jsonString)}${optionalField('under_replicated', isUnderReplicated, String)}}`,
  decode: (json) => {
    const o = asObject(json)
    const change = CHANGES.find((known) => known === o.change)
    if (change === undefined) throw new TypeError('invalid restore step: "change" must be add, change, remove or keep')
    const operation = asOptionalString(o.operation)
    // Unchecked: a newer peer may send a code that this client does not know.
    const code = asOptionalString(o.code) as ErrorCode | undefined
    return {
      cid: asString(o.cid),
      name: asString(o.name),
      change,
      what: asString(o.what),
      error: asString(o.error),
      ...(code !== undefined && { code }),
      ...(operation !== undefined && { operation }),
      ...(o.under_replicated === true && { isUnderReplicated: true }),
    }
  },
}
