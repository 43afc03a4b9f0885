/** Every request is aborted at its end, and a new reason for each would cost a stack trace. */
const ABORTED: unknown = AbortSignal.abort().reason

/** One pin attempt's handle to an IPFS request. Several attempts share the request if it is batched. */
export interface RequestShare {
  readonly isAborted: boolean
  /** Releases this handle. The IPFS request itself is aborted once all handles on it are released. */
  abort(): void
}

/**
 * An IPFS request on behalf of one or more pin attempts. The attempts share one abort signal, since creating a signal
 * takes as long as processing a small pin.
 */
export class IpfsRequest {
  readonly #control = new AbortController()
  #wantedBy = 0

  get signal(): AbortSignal {
    return this.#control.signal
  }

  share(): RequestShare {
    this.#wantedBy++
    const share = {
      isAborted: false,
      abort: () => {
        if (share.isAborted) return
        share.isAborted = true
        if (--this.#wantedBy === 0) this.end()
      },
    }
    return share
  }

  /** Aborts the request, even if some attempts still need it. */
  end(): void {
    this.#control.abort(ABORTED)
  }
}
