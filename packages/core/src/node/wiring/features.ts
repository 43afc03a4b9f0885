import { ADMIN_ACCOUNT, type Operations } from '@cluster/interface'
import { ipfsPathOf } from '@cluster/peer-kit'
import { claimHandlers, restorePins } from '../../claims/index.ts'
import { contentHandlers } from '../../content/index.ts'
import type { MembershipParts } from './membership.ts'
import type { ServiceParts } from './services/services.ts'
import type { StorageParts } from './storage.ts'

/** The objects whose methods are the handlers of operations. */
export function featuresOf(parts: ServiceParts & Pick<MembershipParts, 'invitations'> & Pick<StorageParts, 'sender'>) {
  const { placement, accounts, pinsDeps, undo } = parts
  return [
    parts.peers,
    parts.invitations,
    parts.monitoring,
    parts.status,
    parts.pins,
    parts.defaults,
    placement,
    placement.moveControl,
    accounts,
    claimHandlers(pinsDeps, accounts.administrator),
    {
      restore: (backup, options) => restorePins(pinsDeps, accounts.administrator, backup, options),
      pinsetBackups: async () =>
        (await pinsDeps.pinsetBackups()).map(({ read: _, admissions: __, ...backup }) => backup),
    } satisfies Partial<Operations>,
    { purge: undo.purgeAll } satisfies Partial<Operations>,
    contentHandlers({
      ...parts,
      upload: accounts.upload,
      ipfsPathOf: (path, options) => ipfsPathOf(pinsDeps, ADMIN_ACCOUNT, path, options),
    }),
  ] as const
}

export type Features = ReturnType<typeof featuresOf>
