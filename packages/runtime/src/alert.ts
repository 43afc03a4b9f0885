import { type Alert, type Clock, nanosOf } from '@cluster/interface'

/**
 * Creates a kind of alert that Go peers never raise. It has the format of an alert about an expired metric, because Go
 * clients understand no other format.
 */
export const alertOf = ({ name, peer, value }: Pick<Alert, 'name' | 'peer' | 'value'>, clock: Clock): Alert => {
  const at = nanosOf(clock.now())
  return {
    name,
    peer,
    value,
    valid: false,
    weight: 0n,
    partitionable: false,
    expire: at,
    receivedAt: at,
    triggeredAt: at,
  }
}
