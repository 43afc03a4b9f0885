/** One run's reference to a possibly batched IPFS request. */
export interface RequestShare {
  readonly isAborted: boolean
  /** Drops this run's reference. The request is aborted when no run needs it any more. */
  abort(): void
}

/**
 * An IPFS request for one or more runs. They share one signal, since creating a signal costs as much as a small pin.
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

  /** Aborts the request, even if a run still needs it. */
  end(): void {
    this.#control.abort()
  }
}
