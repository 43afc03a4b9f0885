import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { ChooseVoters } from './autopilot.ts'
import type { Sabotage } from './sabotage.ts'
import type { CoreClass } from './sim-node.ts'
import type { WorldOptions } from './world.ts'

interface Patch {
  readonly file: string
  readonly right: string
  readonly wrong: string
}

/**
 * A deliberate bug that the simulation must detect. It is planted either in the simulated code around the Raft core
 * (`sabotage`), or in a patched copy of the core's source.
 */
export type PlantedBug = {
  readonly name: string
  /** The first seed whose simulation exposed the bug, as of the last search through all seeds. */
  readonly seed: number
} & ({ readonly sabotage: Sabotage } | Patch)

export const plantedBugs: readonly PlantedBug[] = [
  { name: 'the vote is not persisted', seed: 78, sabotage: { forgetVotes: true } },
  { name: 'the fsync is skipped', seed: 3, sabotage: { skipFsync: true } },
  { name: 'responses are sent before the write completes', seed: 72, sabotage: { answerEarly: true } },
  { name: 'a log superseded by a snapshot is kept after a crash', seed: 13, sabotage: { keepSuperseded: true } },
  { name: 'an initial peer bootstraps again after losing its disk', seed: 2, sabotage: { bootstrapAgain: true } },
  {
    name: 'an entry of an old term is committed by counting',
    seed: 177,
    file: 'leader.ts',
    right: 'if (index <= log.commit || log.termAt(index) !== state.term) return',
    wrong: 'if (index <= log.commit) return',
  },
  {
    name: 'the quorum is off by one',
    seed: 1,
    file: 'quorum.ts',
    right: 'return Math.floor(voters / 2) + 1',
    wrong: 'return Math.max(1, Math.floor(voters / 2))',
  },
  {
    name: 'half of an even number of voters is a quorum',
    seed: 1,
    file: 'quorum.ts',
    right: 'return Math.floor(voters / 2) + 1',
    wrong: 'return Math.ceil(voters / 2)',
  },
  {
    name: 'a configuration takes effect only when it is committed',
    seed: 1,
    file: 'membership.ts',
    right: 'return this.#top().voters',
    wrong: 'return this.#stack[0].voters',
  },
  {
    name: 'a truncated configuration stays active',
    seed: 81,
    file: 'follower.ts',
    right: 'if (membership.truncateFrom(index))',
    wrong: 'if (false as boolean)',
  },
  {
    name: 'a second membership change does not wait for the first',
    seed: 98,
    file: 'requests.ts',
    right: 'membership.latestIndex > log.commit || log.commit < leadership.firstIndex',
    wrong: 'log.commit < leadership.firstIndex',
  },
  {
    name: 'a read is served without confirming a quorum',
    seed: 263,
    file: 'leader.ts',
    right: 'if (!isQuorum(state.membership.voters, isConfirmed)) return',
    wrong: 'isConfirmed(state.id)',
  },
  {
    name: 'a read is confirmed by responses that predate it',
    seed: 263,
    file: 'leader.ts',
    right: '>= round.id',
    wrong: '> 0',
  },
  {
    name: 'a new leader serves reads before committing an entry in its term',
    seed: 1,
    file: 'leader.ts',
    right: '|| !reads.isWaiting || state.log.commit < firstIndex) return',
    wrong: '|| !reads.isWaiting) return',
  },
  {
    name: 'an older log gets votes',
    seed: 1,
    file: 'candidate.ts',
    right: 'if (!state.log.isNotAheadOf(message.lastIndex, message.lastTerm))',
    wrong: 'if (state.log.lastTerm > message.lastTerm)',
  },
  {
    name: 'the leader counts its replica before it is durable',
    seed: 7,
    file: 'leader.ts',
    right: 'id === state.id ? log.persisted :',
    wrong: 'id === state.id ? log.lastIndex :',
  },
  {
    name: 'a follower commits beyond the prefix known to match',
    seed: 412,
    file: 'follower.ts',
    right: 'Math.min(message.commit, message.prevIndex + message.entries.length)',
    wrong: 'Math.min(message.commit, state.log.lastIndex)',
  },
  {
    name: 'a delayed message truncates the log',
    seed: 9,
    file: 'follower.ts',
    right: 'if (state.log.matches(entry.index, entry.term)) continue',
    wrong: 'if (entry.index <= state.log.commit) continue',
  },
  {
    name: 'a completed write marks a replacement entry as durable',
    seed: 49,
    file: 'outbox.ts',
    right: 'for (const write of this.#pending) write.lastIndex = Math.min(write.lastIndex, index - 1)',
    wrong: '',
  },
  {
    name: 'a success acknowledges more than was sent',
    seed: 3,
    file: 'progress.ts',
    right: 'this.match = Math.max(this.match, sent.lastIndex)',
    wrong: 'this.match = Math.max(this.match, this.next - 1, sent.lastIndex)',
  },
  {
    name: 'a voter that removes itself never campaigns',
    seed: 12,
    file: 'membership.ts',
    right: 'return this.#stack.some((one) => one.voters.includes(id))',
    wrong: 'return this.isVoter(id)',
  },
  {
    name: 'a candidate listed as a non-voter is rejected',
    seed: 85,
    file: 'candidate.ts',
    right: '!membership.contains(candidate) && !mayBeNewMember(state, message)',
    wrong: '!membership.isVoter(candidate)',
  },
  {
    name: 'a candidate that joined while this server was offline is rejected',
    seed: 474,
    file: 'candidate.ts',
    right: '!membership.contains(candidate) && !mayBeNewMember(state, message)',
    wrong: '!membership.contains(candidate)',
  },
  {
    name: 'a restored log is not compacted',
    seed: 13,
    file: 'state.ts',
    right: 'this.#keepEntries = config.tailEntriesMax\n    this.compact(config.tailEntriesMax)',
    wrong: 'this.#keepEntries = config.tailEntriesMax',
  },
  {
    name: 'a server with an empty disk skips admission',
    seed: 2,
    file: 'state.ts',
    right: "return this.log.lastIndex === 0 ? 'blank' : 'whole'",
    wrong: "return 'whole'",
  },
  {
    name: 'a readmitted server votes before it has caught up',
    seed: 184,
    file: 'state.ts',
    right: "return this.log.lastIndex >= this.since ? 'whole' : 'returning'",
    wrong: "return 'whole'",
  },
  {
    name: 'a server with a rolled-back disk is never readmitted',
    seed: 5,
    file: 'progress.ts',
    right: 'if (readmission?.since === undefined || readmission.since > commit) return',
    wrong:
      'if (readmission?.life === undefined || readmission.since === undefined || readmission.since > commit) return',
  },
  {
    name: 'a readmitted server elects itself using a stale configuration',
    seed: 85,
    file: 'candidate.ts',
    right: 'state.membership.isSoleVoter(state.id) && state.mayCampaign && !state.hearsFromLeader',
    wrong: 'state.membership.isSoleVoter(state.id)',
  },
  {
    name: 'a leader with a stalled disk does not step down',
    seed: 92,
    file: 'leader.ts',
    right: 'if (state.isDiskStuck)',
    wrong: 'if (false as boolean)',
  },
  {
    name: 'messages from another group are accepted',
    seed: 26,
    file: 'raft-core.ts',
    right: 'if (isOfAnotherGroup(state, message))',
    wrong: 'if (false as boolean)',
  },
  {
    name: 'the voters are changed although the quorum needs them',
    seed: 44,
    file: 'voters.ts',
    right: 'voters.filter(({ isHealthy }) => isHealthy).length) >= 0',
    wrong: 'voters.length) >= 0',
  },
  {
    name: 'a failed voter is never replaced',
    seed: 11,
    file: 'voters.ts',
    right: "(votes === 'any' && !hasFailed)",
    wrong: "votes === 'any'",
  },
  {
    name: 'votes move back and forth between equally good members',
    seed: 11,
    file: 'voters.ts',
    right: 'best.change < 0',
    wrong: 'best.change <= 0',
  },
]

const coreFolder = fileURLToPath(new URL('../../src/core', import.meta.url))

/** Returns the source of a file of the core with the bug planted. Throws unless the bug applies in exactly one place. */
export function patchedSource({ file, right, wrong }: Patch): string {
  const parts = readFileSync(join(coreFolder, file), 'utf8').split(right)
  if (parts.length !== 2) throw new Error(`${file} has "${right}" ${parts.length - 1} times: update planted-bugs.ts`)
  return parts.join(wrong)
}

/** Loads the core with the bug planted, from a temporary copy of its source. */
export async function coreWith(
  bug: PlantedBug,
): Promise<Pick<WorldOptions, 'CoreClass' | 'chooseVoters' | 'sabotage'>> {
  if ('sabotage' in bug) return { sabotage: bug.sabotage }
  const folder = mkdtempSync(join(tmpdir(), 'raft-planted-'))
  try {
    cpSync(coreFolder, folder, { recursive: true })
    writeFileSync(join(folder, bug.file), patchedSource(bug))
    writeFileSync(join(folder, 'package.json'), '{"type":"module"}')
    const loaded: { RaftCore: CoreClass } = await import(pathToFileURL(join(folder, 'raft-core.ts')).href)
    const voters: { nextVoterChange: ChooseVoters } = await import(pathToFileURL(join(folder, 'voters.ts')).href)
    return { CoreClass: loaded.RaftCore, chooseVoters: voters.nextVoterChange }
  } finally {
    rmSync(folder, { recursive: true })
  }
}
