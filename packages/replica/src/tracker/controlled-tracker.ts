import type { AbortOptions, PeerWork, PinTracker, TrackerExplanation } from '@cluster/interface'
import type { Holding } from '@cluster/peer-kit/rpc'
import type { ReleasedPins } from './released-pins.ts'

/** The tracker as the use cases see it. */
export interface ControlledTracker extends PinTracker {
  readonly pinsCompleted: number
  work(): Promise<PeerWork>
  explain(cid: string): Promise<TrackerExplanation>
  repair(cid: string): Promise<void>
  isRepairing(cid: string): boolean
  holding(cid: string, options: AbortOptions): Promise<Holding>
  awaitRunning(kind: 'pins' | 'unpins', options: AbortOptions): Promise<void>
  awaitUnpins(options: AbortOptions): Promise<void>
  pause(options: { untilIdle: boolean } & AbortOptions): Promise<() => void>
  pinLocalContent(options: { onRunning?(cid: string): void } & AbortOptions): Promise<readonly string[]>
  released: ReleasedPins
}
