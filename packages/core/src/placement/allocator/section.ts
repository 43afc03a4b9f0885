import { about } from '@cluster/interface/settings'
import * as z from 'zod'

export const DEFAULT_ALLOCATE_BY = ['tag:group', 'freespace']

/** The section `allocator.balanced` of service.json. */
export const allocatorSection = about(
  z.strictObject({
    allocate_by: about(
      z
        .codec(z.array(z.string().trim().normalize().min(1)), z.array(z.string()), {
          decode: (names) => (names.length === 0 ? DEFAULT_ALLOCATE_BY : names),
          encode: (names) => names,
        })
        .prefault(DEFAULT_ALLOCATE_BY),
      'Metrics that determine the allocation, in order of priority: `tag:NAME`, `freespace`, `reposize`, `pinqueue`.',
      'With `tag:NAME`, replicas go to peers with different values of that tag. The other metrics rank the peers.',
      'A peer that does not publish all of these metrics gets no pins.',
    ),
  }),
  'Chooses the peers that a pin is allocated to.',
)
