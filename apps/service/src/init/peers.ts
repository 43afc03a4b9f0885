import { UsageError } from '@cluster/cli'
import { typedPeerId } from '@cluster/core'
import { errorText, type PeerId } from '@cluster/interface'
import { normalizeMultiaddr } from '@cluster/interface/settings'

export interface InitialPeer {
  id: PeerId
  /** A multiaddress that ends with `/p2p/<id>`. */
  address: string
}

/**
 * Parses a comma-separated list of multiaddresses with peer ids. If the nth address has no peer id, the nth entry of
 * `ids` is used. For an invalid address, throws a UsageError that names the flag and the address.
 */
export function parsePeers(text: string, flag: string, ids: readonly PeerId[] = []): readonly InitialPeer[] {
  const items = text.split(',').map((item) => item.trim())
  return items.filter((item) => item !== '').map((item, index) => parsePeer(item, flag, ids[index]))
}

function parsePeer(item: string, flag: string, id: PeerId | undefined): InitialPeer {
  try {
    const given = normalizeMultiaddr(item)
    const address = id === undefined || given.includes('/p2p/') ? given : `${given}/p2p/${id}`
    return { address, id: typedPeerId(address) }
  } catch (err) {
    throw new UsageError(
      `error parsing ${flag} multiaddress "${item}": ${errorText(err)}. Fix: write it as /ip4/192.168.1.2/tcp/9096/p2p/PEER_ID`,
    )
  }
}
