/**
 * The provider's calls that Go peers lack, and what stands in for them. Most of them go to peers
 * that are not members yet, or no longer, so the reply decides rather than a record of releases.
 */

import {
  type AbortOptions,
  type Clock,
  ClusterError,
  type CommittedWrite,
  isClusterError,
  type PeerId,
  type PinsetPoint,
} from '@cluster/interface'
import { ifSupported } from '@cluster/rpc'
import { within } from '@cluster/runtime'
import { jsonOfAccountCommand } from './log/account-command.ts'
import { traceOf } from './log/trace-context.ts'
import { itemOf, opOf, peerOf, type Write } from './log/write.ts'
import type { RaftRemote } from './remote.ts'

const RPC_TIMEOUT_MS = 30_000

/** Requests the cluster id from a peer. Returns undefined for Go peers, which have none. */
export const clusterIdOf = (
  { remote, clock }: { readonly remote: Pick<RaftRemote, 'clusterId'>; readonly clock: Clock },
  peer: PeerId,
  signal: AbortSignal,
): Promise<string | undefined> =>
  ifSupported(within(clock, RPC_TIMEOUT_MS, { signal }, (call) => remote.clusterId(peer, call)))

/** Go peers cannot compare pinsets. */
export const pinsetPointOf = async (
  remote: Pick<RaftRemote, 'comparePinset'>,
  peer: PeerId,
  ours: PinsetPoint,
  options: AbortOptions,
): Promise<PinsetPoint | 'unsupported'> =>
  (await ifSupported(remote.comparePinset(peer, ours, options))) ?? 'unsupported'

/** Throws NO_CONSISTENT_READ for a Go leader. */
export async function readIndexOf(
  remote: Pick<RaftRemote, 'readIndex'>,
  leader: PeerId,
  options: AbortOptions,
): Promise<number> {
  const index = await ifSupported(remote.readIndex(leader, options))
  if (index === undefined) throw new ClusterError('NO_CONSISTENT_READ', { leader })
  return index
}

/**
 * Sends a write to a Go leader, or to one of release 2.0.0. Neither checks the term, so the write can be committed at any
 * later time. Resolves to undefined, having written nothing, if the leader cannot take a batch.
 */
export async function writeInAnyTerm(
  remote: Pick<RaftRemote, 'logPin' | 'logUnpin' | 'logEntries' | 'logCommands' | 'addPeer' | 'rmPeer'>,
  leader: PeerId,
  write: Write,
  options: AbortOptions,
): Promise<CommittedWrite | undefined> {
  const committed = (index = 0): CommittedWrite => ({ index, outcomes: [] })
  switch (write.type) {
    case 'pin': {
      const { type, pin, operation } = opOf(write)
      const given = { ...options, decidedAt: write.decidedAt, trace: traceOf(itemOf(write)), operation }
      await remote[type === 'pin' ? 'logPin' : 'logUnpin'](leader, pin, given)
      return committed()
    }
    case 'batch': {
      const index = await remote.logEntries(leader, write.items, options)
      return index === undefined ? undefined : committed(index)
    }
    case 'commands':
      if (remote.logCommands === undefined)
        throw new ClusterError('CONSENSUS_UNSUPPORTED', { what: 'change accounts', capability: 'RPC for that' })
      return remote.logCommands(leader, write.items.map(jsonOfAccountCommand), options)
    default:
      await remote[write.type === 'add-peer' ? 'addPeer' : 'rmPeer'](leader, peerOf(write), options)
      return committed()
  }
}

/** A peer's reply about its vote. Go peers lack the handshake. */
export const voterReplyOf = (handshake: Promise<string>): Promise<string | undefined> => ifSupported(handshake)

/**
 * Waits until a peer requires credentials, if it can. A Go peer cannot. One that already serves a second
 * cluster refuses, but needs this peer's status to give that cluster up.
 */
export const credentialsRequiredIfAble = (call: Promise<void>): Promise<void> =>
  ifSupported(call).catch((err: unknown) =>
    isClusterError(err, 'ACCOUNTS_UNSUPPORTED') ? undefined : Promise.reject(err),
  )
