import { systemClock } from '@cluster/runtime'
import type { Session } from '../commands/base-command.ts'
import { addressWarnings, containerWarnings, openApiWarnings, surroundingsOf } from '../daemon/start-warnings.ts'
import { EXIT, type ExitCode } from '../exit-codes.ts'
import { holderOfFolder } from '../lock.ts'
import { Levels, LineLogger } from '../logging.ts'
import {
  checkConfig,
  checkFolder,
  checkIdentity,
  checkLock,
  checkPeerset,
  checkPeerstore,
  checkSecret,
  checkState,
  checkTls,
} from './files.ts'
import { type Finding, findingLine, warn } from './finding.ts'
import { checkRunningPeer, runningStatusOf } from './history.ts'
import { addressFindings, checkMajority, checkPorts, dialPeers } from './network.ts'
import { checkClock, checkIpfs } from './surroundings.ts'

/** Nothing is logged, since the findings already report each problem. */
const silent = new LineLogger({
  levels: new Levels({ overall: 'fatal', facilities: new Map() }),
  format: 'plain',
  clock: systemClock,
  write: () => undefined,
})

/** Checks everything that a start needs. Gives the exit code. */
export async function runDoctor(session: Session, print: (line: string) => void): Promise<ExitCode> {
  const counts = { PASS: 0, WARN: 0, FAIL: 0 }
  for await (const finding of checklist(session)) {
    counts[finding.level]++
    print(findingLine(finding))
  }
  print(`${counts.PASS} passed, ${counts.WARN} warnings, ${counts.FAIL} failed`)
  return counts.FAIL === 0 ? EXIT.ok : EXIT.config
}

async function* checklist(session: Session): AsyncGenerator<Finding> {
  const { folder, env } = session
  const surroundings = await surroundingsOf(folder, env)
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
  yield* await checkTls(loaded.value, systemClock.now())
  for (const { text, fix } of openApiWarnings(config)) yield warn('API', text, fix)
  const state = await checkState(loaded.value)
  yield* state.findings
  if (pid !== undefined && state.value !== undefined) yield* await checkRunningPeer(config, identity.value?.id)
  // `init_peerset` is only used at the very first start.
  const founder = state.value === false ? identity.value : undefined
  if (founder !== undefined) yield* checkPeerset(loaded.value, founder)
  const known = await checkPeerstore(folder, loaded.value, identity.value?.id)
  yield* known.findings
  yield* await checkPorts(config, pid !== undefined)
  for (const { text, fix } of addressWarnings(config, surroundings)) yield warn('address', text, fix)
  const reached = await dialPeers(known.value ?? [], config, silent)
  yield* addressFindings(reached)
  // A peer whose state has failed the check, as after its removal, is part of no majority.
  if (identity.value !== undefined && state.value !== undefined) {
    const status = pid === undefined ? undefined : await runningStatusOf(config)
    yield* checkMajority(config, { id: identity.value.id, isMember: founder === undefined, status }, reached)
  }
  yield* await checkIpfs(config, silent)
  for (const { text, fix } of containerWarnings(config, surroundings)) yield warn('container', text, fix)
}
