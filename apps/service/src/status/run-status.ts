import { setTimeout as sleep } from 'node:timers/promises'
import { UsageError } from '@cluster/cli'
import { divergedError } from '@cluster/core'
import {
  ClusterError,
  errorText,
  type PeerInfo,
  type PeerStatus,
  type PinsetDifference,
  parseDuration,
} from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { asError, systemClock } from '@cluster/runtime'
import { holderOfFolder } from '@cluster/runtime/lock'
import type { Session } from '../commands/base-command.ts'
import type { ConfigWarning } from '../config/warning.ts'
import { EXIT, type ExitCode } from '../exit-codes.ts'
import { during } from '../failure.ts'
import { configFor } from '../follow/session.ts'
import { readIdentityFile, withEnvironment } from '../identity.ts'
import { clientOf, credentialsProblem } from './own-client.ts'
import { replicaProblems } from './replica-problems.ts'
import { DISTRUSTED_TEXT, MINORITY_TEXT, peersText, syncText } from './sync-text.ts'

const POLL_MS = 200
const NO_ANSWER_FIX =
  'start the peer with `ipfs-cluster-service daemon`. If it is running, see its log, and check api.restapi.http_listen_multiaddress'
const OTHER_PEER_FIX =
  'select the directory of that peer with --config, or give this peer its own api.restapi.http_listen_multiaddress and start it'

/** Prints the status of the peer. The exit code indicates whether it is ready. */
export async function runStatus(
  session: Session,
  wait: string,
  print: (facts: StatusFacts) => void,
): Promise<ExitCode> {
  const waitMs = parseDuration(wait)
  if (waitMs === undefined || waitMs < 0)
    throw new UsageError(`Incorrect Usage: --wait "${wait}": expected a duration such as 30s or 5m`)
  const { config } = await during('loading configurations', () => configFor(session))
  const { client, host } = await clientOf(config, session)
  const end = systemClock.monotonic() + waitMs
  for (;;) {
    const status = await client.ready().catch(asError)
    const isLast = systemClock.monotonic() >= end
    if (status instanceof Error) {
      if (isLast) throw unreachableError(host, errorText(status.cause ?? status), NO_ANSWER_FIX)
    } else if (status.ready || isLast) {
      const denied = await credentialsProblem(config, session)
      const facts = denied ? { status, self: undefined, peers: [], denied } : await factsOf(client, status)
      await rejectOtherPeer(session, host, facts.self)
      print(facts)
      return status.ready ? EXIT.ok : EXIT.refused
    }
    await sleep(POLL_MS)
  }
}

/** Throws if the answer came from another peer on this machine, which has the port while this one is stopped. */
async function rejectOtherPeer({ folder, env }: Session, host: string, self: PeerInfo | undefined): Promise<void> {
  // A daemon that runs in this directory may have its identity from variables that this command lacks.
  if (self === undefined || holderOfFolder(folder) !== undefined) return
  const { id = self.id } = withEnvironment((await readIdentityFile(folder)) ?? {}, env)
  if (id !== self.id)
    throw unreachableError(host, `another peer answers there: ${self.id} instead of ${id}`, OTHER_PEER_FIX)
}

const unreachableError = (address: string, error: string, fix: string): ClusterError =>
  new ClusterError('PEER_UNREACHABLE', { peer: 'the peer', attempts: [{ address, error }] }, { fix })

/**
 * Completes the status. If the `id` or `peers` request fails, its information is omitted.
 */
async function factsOf(client: RestClient, status: PeerStatus): Promise<StatusFacts> {
  const self = await client.id().catch(() => undefined)
  const peers: PeerInfo[] = []
  try {
    for await (const peer of client.peers()) peers.push(peer)
  } catch {
    // Listing the peers fails when there is no quorum. The status line is still printed.
  }
  return { status, self, peers }
}

export interface StatusFacts {
  status: PeerStatus
  self: PeerInfo | undefined
  peers: readonly PeerInfo[]
  /** Set if `self` and `peers` are unknown for lack of credentials. */
  denied?: ConfigWarning
}

const deniedText = ({ text, fix }: ConfigWarning): string => `cannot show peers and IPFS: ${text}. Fix: ${fix}`

export function statusLine({ status, self, peers, denied }: StatusFacts): string {
  const { ready, role, leader, appliedIndex, commitIndex, cluster, sync } = status
  const up = peers.filter(({ error }) => error === '').length
  const absent = sync?.absentPeers?.filter((peer) => !peers.some(({ id }) => id === peer)) ?? []
  const unreachable = peers.filter(({ error }) => error !== '').map(({ id }) => id)
  const missing = absent.length === 0 ? unreachable : [...unreachable, peersText(absent)]
  const peersUp = `${up} of ${peers.length + absent.length} peers up${missing.length === 0 ? '' : ` (not ${missing.join(', ')})`}`
  const behind = commitIndex - appliedIndex
  // As in `peers ls`. A follower is what ipfs-cluster-follow runs.
  const name = role === 'follower' || role === 'candidate' ? 'voter' : role
  const raftRole = leader === undefined ? `${name}, no leader` : role === 'leader' ? name : `${name}, led by ${leader}`
  const raftProgress = behind === 0 ? 'up to date' : `${behind} log entries behind`
  return [
    ready ? 'READY' : 'NOT READY',
    ...problemsOf(status),
    // A cluster bootstrapped by Go peers has no id.
    ...(cluster === undefined ? [] : [`cluster ${cluster}`]),
    sync === undefined ? raftRole : 'crdt',
    ...(denied ? [] : [peersUp]),
    sync === undefined ? raftProgress : syncText(sync),
    denied ? deniedText(denied) : ipfsText(self),
  ].join('; ')
}

export const statusJson = ({ status, self, peers, denied }: StatusFacts): string =>
  JSON.stringify({
    ready: status.ready,
    role: status.role,
    leader: status.leader ?? null,
    cluster: status.cluster ?? null,
    applied_index: status.appliedIndex,
    commit_index: status.commitIndex,
    sync: status.sync && {
      state: status.sync.state,
      heads: status.sync.heads,
      height: status.sync.height,
      missing_nodes: status.sync.missingNodes,
      absent_peers: status.sync.absentPeers,
    },
    problems: [...problemsOf(status), ...(denied ? [deniedText(denied)] : [])],
    peers: peers.map(({ id, peername, error }) => ({ id, peername, up: error === '' })),
    ipfs: self === undefined ? null : { id: self.ipfs.id, error: self.ipfs.error },
  })

const problemsOf = (status: PeerStatus): readonly string[] => [
  ...(status.diverged === undefined ? [] : [`DIVERGED: ${divergedError(status.diverged).message}`]),
  ...(status.differsFrom?.length ? [differenceText(status.differsFrom)] : []),
  ...(status.sync?.isDistrusted ? [`NOT TRUSTED: ${DISTRUSTED_TEXT}`] : []),
  ...(status.sync?.isInMinority ? [`${MINORITY_TEXT} (see \`doctor\`)`] : []),
  ...replicaProblems(status).map(({ text }) => text),
]

const differenceText = (others: readonly PinsetDifference[]): string =>
  `TWO HISTORIES: pinset differs from that of ${others.map(({ peer }) => peer).join(', ')}, see docs/operations/split-brain.md`

function ipfsText(self: PeerInfo | undefined): string {
  if (self === undefined) return 'IPFS unknown'
  return self.ipfs.error === '' ? `IPFS ${self.ipfs.id}` : `IPFS fails: ${self.ipfs.error}`
}
