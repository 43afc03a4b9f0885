import { about } from '@cluster/interface/settings'
import * as z from 'zod'

const DEFAULT_ALLOCATE_BY = ['tag:group', 'freespace']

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
      'Metrics that decide, the most important one first: `tag:NAME`, `freespace`, `reposize`, `pinqueue`.',
      'A tag spreads the copies of a pin over its values; of the others the best peers come first.',
      'A peer that does not publish all of them gets no pins.',
    ),
  }),
  'Which peers get a pin.',
)
