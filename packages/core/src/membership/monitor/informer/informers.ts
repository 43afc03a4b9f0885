import type { Informer, PinTracker } from '@cluster/interface'
import type { DiskConfig, PinQueueConfig, TagsConfig } from './config.ts'
import { DiskInformer, type DiskInformerDeps } from './disk.ts'
import { PinQueueInformer } from './pin-queue.ts'
import { TagsInformer } from './tags.ts'

interface InformerSettings {
  readonly disk: DiskConfig | undefined
  readonly tags: TagsConfig | undefined
  readonly pinQueue: PinQueueConfig | undefined
}

/** The informers that the settings enable. */
export function informersOf(
  { disk, tags, pinQueue }: InformerSettings,
  deps: DiskInformerDeps & { tracker: Pick<PinTracker, 'pinQueueSize'> },
): Informer[] {
  const informers: Informer[] = []
  if (disk) informers.push(new DiskInformer(disk, deps))
  if (tags) informers.push(new TagsInformer(tags, deps))
  if (pinQueue) informers.push(new PinQueueInformer(pinQueue, deps))
  return informers
}

/** The TTL of each metric that a peer publishes, by name. */
export const ttlsOf = (informers: readonly Informer[], pingTtlMs: number): ReadonlyMap<string, number> =>
  new Map([
    ['ping', pingTtlMs],
    ...informers.flatMap(({ names, ttlMs }) => names.map((name): [string, number] => [name, ttlMs])),
  ])
