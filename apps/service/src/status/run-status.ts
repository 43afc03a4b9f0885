import { setTimeout as sleep } from 'node:timers/promises'
import { UsageError } from '@cluster/cli'
import { divergedError } from '@cluster/core'
import {
  ClusterError,
  errorText,
  type PeerInfo,
  type PeerStatus,
  type PinsetDifference,
  parseGoDuration,
} from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { asError, systemClock } from '@cluster/runtime'
import type { Session } from '../commands/base-command.ts'
import { loadConfig } from '../config/load.ts'
import { EXIT, type ExitCode } from '../exit-codes.ts'
import { during } from '../failure.ts'
import { clientOf } from './own-client.ts'
import { replicaProblems } from './replica-problems.ts'

const POLL_MS = 200

/** Prints a one-line status of the peer. The exit code indicates whether it is ready. */
export async function runStatus(session: Session, wait: string, print: (line: string) => void): Promise<ExitCode> {
  const waitMs = parseGoDuration(wait)
  if (waitMs === undefined || waitMs < 0)
    throw new UsageError(`Incorrect Usage: --wait "${wait}": expected a duration such as 30s or 5m`)
  const { config } = await during('loading configurations', () => loadConfig(session))
  const { client, host } = clientOf(config)
  const end = systemClock.monotonic() + waitMs
  for (;;) {
    const status = await client.ready().catch(asError)
    const isLast = systemClock.monotonic() >= end
    if (status instanceof Error) {
      if (isLast) throw unreachableError(host, status)
    } else if (status.ready || isLast) {
      print(await lineOf(client, status))
      return status.ready ? EXIT.ok : EXIT.refused
    }
    await sleep(POLL_MS)
  }
}

const unreachableError = (host: string, err: Error): ClusterError =>
  new ClusterError('PEER_UNREACHABLE', {
    peer: 'the peer',
    attempts: [{ address: host, error: errorText(err.cause ?? err) }],
  })

/**
 * Builds the status line. If the `id` or `peers` request fails, the line just omits the information from that request.
 */
async function lineOf(client: RestClient, status: PeerStatus): Promise<string> {
  const self = await client.id().catch(() => undefined)
  const peers: PeerInfo[] = []
  try {
    for await (const peer of client.peers()) peers.push(peer)
  } catch {
    // Listing the peers fails when there is no quorum. The status line is still printed.
  }
  return statusLine({ status, self, peers })
}

export interface StatusFacts {
  status: PeerStatus
  self: PeerInfo | undefined
  peers: readonly PeerInfo[]
}

export function statusLine({ status, self, peers }: StatusFacts): string {
  const { ready, role, leader, appliedIndex, commitIndex, cluster, differsFrom = [] } = status
  const up = peers.filter(({ error }) => error === '').length
  const missing = peers.filter(({ error }) => error !== '').map(({ id }) => id)
  const behind = commitIndex - appliedIndex
  return [
    ready ? 'READY' : 'NOT READY',
    ...(status.diverged === undefined ? [] : [`DIVERGED: ${divergedError(status.diverged).message}`]),
    ...(differsFrom.length === 0 ? [] : [differenceText(differsFrom)]),
    ...replicaProblems(status).map(({ text }) => text),
    // A cluster bootstrapped by Go peers has no id.
    ...(cluster === undefined ? [] : [`cluster ${cluster}`]),
    leader === undefined ? `${role}, no leader` : role === 'leader' ? role : `${role} of ${leader}`,
    `${up} of ${peers.length} peers up${missing.length === 0 ? '' : ` (not ${missing.join(', ')})`}`,
    behind === 0 ? 'up to date' : `${behind} log entries behind`,
    ipfsText(self),
  ].join('; ')
}

const differenceText = (others: readonly PinsetDifference[]): string =>
  `TWO HISTORIES: pinset differs from that of ${others.map(({ peer }) => peer).join(', ')}, see docs/operations/split-brain.md`

function ipfsText(self: PeerInfo | undefined): string {
  if (self === undefined) return 'IPFS unknown'
  return self.ipfs.error === '' ? `IPFS ${self.ipfs.id}` : `IPFS fails: ${self.ipfs.error}`
}
