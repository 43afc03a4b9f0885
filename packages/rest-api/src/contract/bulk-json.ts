import { type BulkChange, formatExpiry, type Pin, type PinOptions, PinType } from '@cluster/interface'
import { s } from '@cluster/interface/api'

/** A pin or unpin of the CID that the peer resolves `path` to: `/ipfs/…`, `/ipns/…` or `/ipld/…`. */
export type BulkPathChange =
  | { readonly type: 'pin'; readonly path: string; readonly options?: Partial<PinOptions> }
  | { readonly type: 'unpin'; readonly path: string }

const path = s.doc(s.string, 'an IPFS path, which the peer resolves to a CID')
const pinLine = (target: Record<string, s.Described>) =>
  s.doc(s.shape({ type: s.literal('pin'), ...target }), { additionalProperties: {} })

/** Documents a line of a `POST /bulk` body. */
export const BULK_LINE = s.anyOf(
  s.doc(
    pinLine({ cid: s.cid }),
    'a pin to create. All keys besides `type` and `cid` are pin options, as in a Pin: name, metadata, replication_factor_min, …. A line with an unknown key fails',
  ),
  pinLine({ path }),
  s.shape({ type: s.literal('unpin'), cid: s.cid }),
  s.shape({ type: s.literal('unpin'), path }),
  s.doc(
    s.shape({ type: s.literal('unpin'), cid: s.cid, request: s.string }),
    "removes only the caller's request with this id, such as one version of a name",
  ),
  s.doc(
    s.shape({ type: s.literal('end'), changes: s.count }),
    'the last line of the body, with the number of changes before it. If this line is missing, the request fails, and nothing is unpinned',
  ),
)

/**
 * Encodes one line of a `POST /bulk` body. A pin is sent as its CID and options, as in a request for a single pin.
 * Throws TypeError for a pin that is part of sharded content, because the server would store it as an ordinary pin.
 */
export function encodeBulkChange(change: BulkChange | BulkPathChange): string {
  const { type } = change
  if ('path' in change)
    return JSON.stringify({ type, path: change.path, ...(type === 'pin' && optionsJson(change.options ?? {})) })
  if (type !== 'pin') return JSON.stringify({ type, cid: change.cid, request: change.request })
  assertPlainPin(change.pin)
  return JSON.stringify({ type, cid: change.pin.cid, ...optionsJson(change.pin) })
}

export function assertPlainPin({ cid, type }: Pin): void {
  if (type !== PinType.data) throw new TypeError(`${cid} is sharded content: bulk changes only accept plain pins`)
}

const unlessEmpty = <T extends object>(value: T | undefined): T | undefined =>
  Object.keys(value ?? {}).length === 0 ? undefined : value

/** Omits the default values, which would make up most of a line. */
const optionsJson = (options: Partial<PinOptions>) => ({
  name: options.name || undefined,
  mode: options.mode === 'recursive' ? undefined : options.mode,
  replication_factor_min: options.replicationFactorMin || undefined,
  replication_factor_max: options.replicationFactorMax || undefined,
  shard_size: options.shardSize ? String(options.shardSize) : undefined,
  user_allocations: unlessEmpty(options.userAllocations),
  expire_at: formatExpiry(options.expireAt),
  metadata: unlessEmpty(options.metadata),
  pin_update: options.pinUpdate,
  origins: unlessEmpty(options.origins),
})

/**
 * Encodes the last line of a `POST /bulk` body. The line has the number of changes, so that the server can detect
 * missing lines.
 */
export const encodeBulkEnd = (changes: number): string => `{"type":"end","changes":${changes}}`
