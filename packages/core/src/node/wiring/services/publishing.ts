import { AccountStore } from '@cluster/account-service'
import { ADMIN_ACCOUNT } from '@cluster/interface'
import { createPublishing, type Publishing } from '@cluster/publishing'
import { type AddDeps, add } from '../../../content/index.ts'
import type { ServiceInputs } from './inputs.ts'

/** An upload that no quota limits. */
const UNLIMITED = { name: ADMIN_ACCOUNT, bytesMax: Number.MAX_SAFE_INTEGER, assertFits() {}, onBlock() {} }

/** What this peer serves and announces to the public. */
export function wirePublishing(inputs: ServiceInputs, addDeps: AddDeps): Publishing {
  const { self, clock, remote, host, logger, consensus, history, members } = inputs.common
  const { isRestart, peerSet, gatedPinset, policy, accessClock, rawIpfs } = inputs.common
  const { operations, capacity } = inputs.capacity
  const publishing = createPublishing({
    self,
    state: gatedPinset,
    ipfs: rawIpfs,
    consensus,
    policy,
    isRestart,
    history,
    members,
    accounts: new AccountStore({ consensus, policy, peerSet, capacity }),
    upload: (files, addOptions, { pin, ...options }) =>
      Array.fromAsync(add(addDeps, files, addOptions, { ...options, owner: { ...UNLIMITED, pin } })),
    reader: inputs.storage.reader,
    domains: () => host.gateway?.().domains ?? [],
    indexFolder: inputs.ports.blockIndexFolder,
    remote,
    clock,
    accessClock,
    logger,
    workers: inputs.common.workers,
    indexWorkers: inputs.ports.workers,
  })
  operations.on('pinned', (cid) => publishing.fetched(cid))
  return publishing
}
