import { type Clock, type Metric, nanosOf, type PeerId } from '@cluster/interface'

export interface InformerDeps {
  self: PeerId
  clock: Clock
}

/** Builds a metric of this peer. A metric without a value is marked invalid. */
export const metricOf = (
  { self, clock }: InformerDeps,
  name: string,
  ttlMs: number,
  of: { value: string; weight?: bigint; partitionable?: boolean } | undefined,
): Metric => ({
  name,
  peer: self,
  value: of?.value ?? '',
  expire: nanosOf(clock.now() + ttlMs),
  valid: of !== undefined,
  weight: of?.weight ?? 0n,
  partitionable: of?.partitionable ?? false,
  receivedAt: 0n,
})
