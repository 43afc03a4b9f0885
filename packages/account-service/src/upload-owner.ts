/** How accounts take part in an upload, which the peer's adder runs. */

import type { AddedOutput, AddOptions, ChangeOptions, CidText, PeerId, Pin } from '@cluster/interface'
import type { CID } from 'multiformats/cid'

/** The account that an upload belongs to. The administrators own only versions, under an empty name. */
export interface UploadOwner {
  readonly name: string
  /** Peers that probably have most of the content. */
  readonly preferred?: readonly PeerId[] | undefined
  /** The most that the DAGs of the upload may contain. */
  readonly bytesMax: number
  /** Set if a refusal is likely. All results then wait for the commit, so that the refusal can have an HTTP status. */
  readonly isAtLimit?: boolean
  /** Set if a client takes the mere existence of the pin for success. It is then made only once its copies exist. */
  readonly needsCopiesFirst?: boolean
  /** Throws if DAGs of this size are too large. */
  assertFits(bytes: number): void
  /** Called before each block is stored. Throws to stop the upload. */
  onBlock(block: Uint8Array, cid: CID): void
  /** Called for each root unless the client has sent all blocks. Throws if stored ones may not complete it. */
  assertMayLeaveOut?(root: CidText): Promise<void>
  /** The request that `pin` would meet. */
  existing?(cid: string): Pin | undefined
  /** Takes the place of the administrator's pin. The root of a CAR file has no size. A declared one may be false. */
  pin(
    pin: Pin,
    root: { readonly size?: number; readonly isDeclared?: boolean },
  ): Promise<Pinned | undefined> | Promise<void>
}

export interface Pinned {
  /** The ID of a version. */
  readonly version?: string
  /** What a version of a backup has lost, if that is suspicious. */
  readonly loss?: string
  /** The request that is in effect, if the upload has met one. */
  readonly merged: Pin | undefined
}

export type UploadOptions = ChangeOptions & { readonly owner?: UploadOwner }

/** Calls `run` with the options that an administrator's upload needs to become a version, if it asks for that. */
export type AdminUpload = (
  addOptions: AddOptions,
  options: ChangeOptions,
  run: (addOptions: AddOptions, options: UploadOptions) => AsyncIterable<AddedOutput>,
) => AsyncIterable<AddedOutput>
