import { type ContentEntry, jsonString } from '@cluster/interface'
import type { Codec } from './codec.ts'
import { asBigInt, asBoolean, asObject, asString } from './json-values.ts'

/** A directory entry: a file or a subdirectory. */
export const contentEntry: Codec<ContentEntry> = {
  name: 'ContentEntry',
  encode: ({ name, cid, size, isFolder }) =>
    `{"name":${jsonString(name)},"cid":"${cid}","size":${size},"folder":${isFolder}}`,
  decode: (json) => {
    const o = asObject(json)
    return { name: asString(o.name), cid: asString(o.cid), size: asBigInt(o.size), isFolder: asBoolean(o.folder) }
  },
}
