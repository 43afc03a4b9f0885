import { setTimeout as sleep } from 'node:timers/promises'
import { systemClock } from '@cluster/runtime'
import { holderOfFolder } from '@cluster/runtime/lock'
import type { Session } from '../commands/base-command.ts'
import { modeOf } from '../config/consensus.ts'
import { pathProblems } from '../config/machine.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { addressWarnings, containerWarnings, runtimeEnvironmentOf } from '../daemon/start-warnings.ts'
import { EXIT, type ExitCode } from '../exit-codes.ts'
import { sessionFor } from '../follow/session.ts'
import { FOLLOWER_IPFS_FIX, IPFS_UNREACHABLE_FIX } from '../ipfs-fix.ts'
import { Levels, LineLogger } from '../logging.ts'
import { checkApiAccess } from './api-users.ts'
import { checkBackups } from './backups.ts'
import { checkClock, checkIpfs } from './clock-and-ipfs.ts'
import { clusterNameFindings } from './cluster-name.ts'
import { dialPeers } from './dial.ts'
import {
  checkConfig,
  checkFolder,
  checkIdentity,
  checkLock,
  checkPeerset,
  checkPeerstore,
  checkSecret,
  checkState,
} from './files.ts'
import { type Finding, failed, findingLine, warn } from './finding.ts'
import { checkFollower, neededAddresses } from './follower.ts'
import { addressFindings, checkPorts } from './network.ts'
import { checkQuorum } from './quorum.ts'
import { checkRunningPeer, runningStatusOf } from './running-peer.ts'
import { checkStateDisk } from './state-disk.ts'

/**
 * A logger that discards all output. `doctor` prints each problem as a check result, so log lines would only repeat it.
 */
const silent = new LineLogger({
  levels: new Levels({ overall: 'fatal', facilities: new Map() }),
  format: 'plain',
  clock: systemClock,
  write: () => undefined,
})

/** Runs all checks and returns the exit code. */
export async function runDoctor(given: Session, print: (line: string) => void): Promise<ExitCode> {
  const session = await sessionFor(given)
  const counts = { PASS: 0, WARN: 0, FAIL: 0 }
  for await (const finding of checklist(session)) {
    counts[finding.level]++
    const line = findingLine(finding)
    print(session.reword?.(line) ?? line)
  }
  print(`${counts.PASS} passed, ${counts.WARN} warnings, ${counts.FAIL} failed`)
  return counts.FAIL === 0 ? EXIT.ok : EXIT.config
}

async function* checklist(session: Session): AsyncGenerator<Finding> {
  const { folder, env, isFollower = false } = session
  const environment = await runtimeEnvironmentOf(folder, env)
  const folderFindings = await checkFolder(session)
  yield* folderFindings
  if (folderFindings.some(({ level }) => level === 'FAIL')) return
  const pid = holderOfFolder(folder)
  yield checkLock(folder, pid)
  const loaded = await checkConfig(session)
  yield* loaded.findings
  const identity = await checkIdentity(session, loaded.value?.legacyIdentity)
  yield* identity.findings
  yield* await checkClock(folder, systemClock.now())
  if (loaded.value === undefined) return
  const { config } = loaded.value
  yield* checkSecret(loaded.value)
  yield* checkApiAccess(config)
  for (const problem of await pathProblems(config, folder)) yield failed('path', problem)
  const state = await checkState(folder, loaded.value, identity.value?.id)
  yield* state.findings
  const self = identity.value?.id
  if (state.value !== undefined && isFollower) yield* await checkFollower(session, config, self, pid !== undefined)
  yield* await checkHealth(session, config, self, state.value !== undefined && pid !== undefined && !isFollower)
  const newPeer = state.value === false ? identity.value : undefined
  yield* checkPeerset(loaded.value, newPeer)
  const known = await checkPeerstore(folder, loaded.value, self)
  yield* known.findings
  yield* await checkPorts(config, pid !== undefined)
  for (const { text, fix } of addressWarnings(config, environment)) yield warn('address', text, fix)
  const addresses = known.value ?? []
  const dials = await dialPeers(isFollower ? neededAddresses(addresses, config) : addresses, config, silent)
  // A leader that has just lost its quorum only notices when its lease ends.
  if (pid !== undefined && dials.some(({ error }) => error !== undefined))
    await sleep(config.consensus.raft?.leader_lease_timeout ?? 0)
  const status = pid === undefined ? undefined : await runningStatusOf(config, self, session)
  yield* addressFindings(dials, status)
  yield* clusterNameFindings(config, dials)
  // Skip the quorum check if the state check failed, for example because the peer was removed.
  const mode = modeOf(config)
  if (mode.name === 'raft' && identity.value !== undefined && state.value !== undefined) {
    const cluster = state.value ? await mode.folder.clusterId().catch(() => undefined) : undefined
    yield* checkQuorum(config, { id: identity.value.id, isMember: state.value, cluster, status }, dials)
  }
  yield* await checkIpfs(config, folder, silent, isFollower ? FOLLOWER_IPFS_FIX : IPFS_UNREACHABLE_FIX)
  for (const { text, fix } of containerWarnings(config, environment)) yield warn('container', text, fix)
}

/** A running peer judges its own state disk and backups. They are read here only if it gives no verdict. */
async function checkHealth(
  { folder, env }: Session,
  config: ServiceConfig,
  self: string | undefined,
  asksPeer: boolean,
): Promise<readonly Finding[]> {
  const { findings = [], isComplete = false } = asksPeer ? await checkRunningPeer(config, self, { folder, env }) : {}
  if (isComplete) return findings
  return [...findings, await checkStateDisk(config), ...(await checkBackups(config, folder, systemClock))]
}
