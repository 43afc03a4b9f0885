import type { CidText, Pin } from './pin.ts'

export interface HistoryFilter {
  readonly cid?: CidText | undefined
  /** The name that the pin had before the change. */
  readonly name?: string | undefined
  readonly operation?: string | undefined
}

/** One change in a bulk request. The `pin` field is the same request that `ClusterApi.pin` accepts. */
export type BulkChange =
  | { readonly type: 'pin'; readonly pin: Pin }
  | {
      readonly type: 'unpin'
      readonly cid: CidText
      /** Removes only the caller's request with this ID, such as one version of a name. */
      readonly request?: string | undefined
    }

/** A line of a bulk request. An invalid line is passed on too, so that it gets its result in order. */
export type BulkLine = BulkChange | { readonly type: 'invalid'; readonly cid: string; readonly error: string }
