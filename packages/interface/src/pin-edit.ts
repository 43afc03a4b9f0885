import type { CidText, MultiaddrText, UnixNanos } from './pin.ts'

/** The options to change. All others stay as they are. */
export interface PinEdit {
  readonly name?: string | undefined
  /** 0 means the cluster default, and -1 every peer. */
  readonly replicationFactorMin?: number | undefined
  readonly replicationFactorMax?: number | undefined
  /** Null removes the expiry. */
  readonly expireAt?: UnixNanos | null | undefined
  /** The keys to set. Null removes a key. */
  readonly metadata?: Readonly<Record<string, string | null>> | undefined
  readonly origins?: readonly MultiaddrText[] | undefined
}

/** The caller's pins, versions included, that have one of the CIDs or names, or that match a filter. */
export type PinSelection =
  | {
      readonly cids?: readonly CidText[] | undefined
      readonly names?: readonly string[] | undefined
      /** Each selects a CID under one name, and leaves other names with that content alone. */
      readonly pins?: readonly { readonly cid: CidText; readonly name: string }[] | undefined
      readonly filter?: undefined
    }
  | {
      /** An empty filter selects all pins. */
      readonly filter: {
        /** Part of the name or of a metadata key or value, or the beginning of the CID, in any case. */
        readonly search?: string | undefined
        readonly metadata?: Readonly<Record<string, string>> | undefined
        /** The earliest and latest creation time, inclusive. */
        readonly after?: UnixNanos | undefined
        readonly before?: UnixNanos | undefined
      }
      readonly cids?: undefined
      readonly names?: undefined
      readonly pins?: undefined
    }
