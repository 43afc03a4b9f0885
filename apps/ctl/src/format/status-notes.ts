import { type GlobalPinInfo, type PeerId, type PeerPinStatus, TrackerStatus } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { faultText, peerOverviews } from './columns.ts'
import { escapeForTerminal } from './escape.ts'

/** What follows a table of statuses: one line for each peer that could not report, instead of its error in every row. */
export class StatusNotes {
  readonly #silent = new Map<PeerId, PeerPinStatus>()
  #hasPinError = false

  add({ peerMap }: GlobalPinInfo): void {
    for (const [peer, each] of peerMap) {
      if (each.status === TrackerStatus.clusterError) this.#silent.set(peer, each)
      else this.#hasPinError ||= each.error !== ''
    }
  }

  /** Without a client, or without a known cause, a line has the peer's error itself. */
  async print(client: Pick<RestClient, 'overview'> | undefined): Promise<void> {
    const overviews = client && this.#silent.size > 0 ? await peerOverviews(client) : undefined
    for (const [peer, { peername, error }] of this.#silent) {
      const overview = overviews?.get(peer)
      const line = `${peername || peer}: ${(overview && faultText(overview)) || error}`
      process.stderr.write(`${escapeForTerminal(line)}\n`)
    }
    if (this.#hasPinError) process.stderr.write('To see all errors in full, add --no-table\n')
  }
}
