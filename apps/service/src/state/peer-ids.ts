import { UsageError } from '@cluster/cli'
import { typedPeerId } from '@cluster/core'
import type { PeerId } from '@cluster/interface'

/** Parses a comma-separated list of peer ids, or of multiaddresses that end in one. `refusal` words the UsageError. */
export function peerIdsIn(text: string, refusal: (item: string, cause: unknown) => string): readonly PeerId[] {
  const items = text.split(',').map((item) => item.trim())
  return items
    .filter((item) => item !== '')
    .map((item) => {
      try {
        return typedPeerId(item)
      } catch (err) {
        throw new UsageError(refusal(item, err))
      }
    })
}
