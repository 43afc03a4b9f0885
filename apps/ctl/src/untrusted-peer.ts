import type { Transport } from '@cluster/rest-api/client'

const WARNING =
  "warning: the other peers do not trust this peer, so its writes reach nobody. Fix: send them to a peer in the cluster's trusted_peers\n"

/** Prints a warning, once, if a crdt peer accepts a write that all others will ignore. */
export function warningIfUntrusted(transport: Transport, print: (text: string) => void): Transport {
  let hasWarned = false
  return async (request) => {
    const response = await transport(request)
    if (!hasWarned && response.status < 300 && response.header('x-cluster-untrusted') === 'true') {
      hasWarned = true
      print(WARNING)
    }
    return response
  }
}
