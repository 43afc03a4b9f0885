import { crdtSection } from '@cluster/consensus-crdt'
import { about } from '@cluster/interface/settings'
import * as z from 'zod'

/** `consensus.crdt`: the settings of the provider, and where the daemon keeps its data. */
export const crdt = about(
  crdtSection.safeExtend({
    data_folder: about(
      z.string().meta({ hidden: true }).prefault(''),
      'Directory for the pinset and its history. Empty means `crdt` in the configuration directory. Go ignores this key.',
    ),
  }),
  crdtSection.description ?? '',
)
