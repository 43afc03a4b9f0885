import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorText } from '@cluster/interface'
import { kuboMissing, SeededRandom } from '@cluster/testkit'
import { labObstacle, missingProgram } from '../lab/namespace.ts'
import { CTL, SERVICE } from '../src/command.ts'
import { Checks } from './checks.ts'
import { checkDisks, checkMemory, type Usage, usageOf } from './leaks.ts'
import { Machines, type NewRelease } from './machines.ts'
import { MONTH_MUTANTS } from './mutants.ts'
import { type Day, type Plan, planOf } from './plan.ts'
import { restoreImage, restoreOnFreshClient } from './restores.ts'
import { User } from './user.ts'

/** By then, backups and snapshots are being displaced, and the steady peer has run this release for ten days. */
const BASELINE_DAY = 14
/** The grace period, the three hours that a collection may be late, and as much again for a replica that has moved. */
const QUIET_HALF_DAYS = 5
/** A peer rests ten times as long as its last collection took, which is half a day if the clock has moved during it. */
const REST_HOURS = 11 * 12
/** No collection may span the last step too, and a peer does not tell whether one is running. */
const COLLECTION_MS = 10_000

export interface MonthOptions {
  readonly seed: number
  /** A bug of `mutants.ts` or of the cluster simulation, which comes with the upgrade. */
  readonly mutant?: string | undefined
  readonly log: (text: string) => void
}

export interface MonthFault {
  readonly why: string
  /** The folder with the peers' logs. */
  readonly logs: string
}

/** Returns the reason why this machine cannot run the month, or undefined if it can. */
export const monthObstacle = async (): Promise<string | undefined> =>
  (await labObstacle()) ?? (await missingProgram('restic', 'version')) ?? (await kuboMissing())

function newReleaseOf(mutant: string | undefined): NewRelease {
  const built = { service: SERVICE, ctl: CTL, env: {} }
  if (mutant === undefined) return built
  const program = MONTH_MUTANTS[mutant]?.isInCtl
    ? { ctl: join(import.meta.dirname, 'mutant-ctl.ts') }
    : { service: join(import.meta.dirname, '../soak/mutant-service.ts') }
  return { ...built, ...program, env: { SOAK_MUTANT: mutant } }
}

/** Runs the month until its first fault (docs/internals/testing.md#the-month). */
export async function runMonth({ seed, mutant, log }: MonthOptions): Promise<MonthFault | undefined> {
  await using resources = new AsyncDisposableStack()
  const random = new SeededRandom(seed)
  const plan = planOf(random)
  const machines = await Machines.create(plan, resources, newReleaseOf(mutant))
  const month = new Month(machines, plan, random, log)
  try {
    await month.run(resources)
    return undefined
  } catch (err) {
    const logs = await mkdtemp(join(tmpdir(), 'cluster-logs-'))
    for (const peer of machines.cluster.peers) await writeFile(join(logs, `${peer.name}.log`), peer.log)
    for (const peer of machines.running) {
      const { stdout, stderr } = await machines.tryCtl(peer, ['status'])
      await writeFile(join(logs, `${peer.name}.status`), stdout + stderr)
    }
    const loss = await month.checks.loss().catch(errorText)
    return { why: `seed ${seed}, ${month.when}: ${errorText(err)}${loss === undefined ? '' : `\n${loss}`}`, logs }
  }
}

class Month {
  when = 'the start'
  readonly checks: Checks
  readonly #machines: Machines
  readonly #plan: Plan
  readonly #random: SeededRandom
  readonly #log: (text: string) => void
  readonly #user: User
  #removals = 0

  constructor(machines: Machines, plan: Plan, random: SeededRandom, log: (text: string) => void) {
    this.#machines = machines
    this.#plan = plan
    this.#random = random
    this.#log = log
    const fork = () => new SeededRandom(random.int(0, 2 ** 31))
    this.#user = new User(machines, fork())
    this.checks = new Checks(machines, this.#user, fork())
  }

  async run(resources: AsyncDisposableStack): Promise<void> {
    const [machines, checks] = [this.#machines, this.checks]
    await machines.found()
    await this.#user.startRestic(resources)
    await this.#user.share()
    await this.#user.saveImage('new')
    let baseline: Usage | undefined
    let yesterday: Day | undefined
    for (const day of this.#plan.days) {
      this.when = `day ${day.number}`
      this.#log(JSON.stringify(day, (_, value) => (value === false ? undefined : value)))
      await this.#morning(day, yesterday)
      await machines.passHours(12)
      await this.#evening(day)
      await machines.passHours(12)
      if (day.removal === 'undone at night') await this.#user.undo()
      await checks.afterDay()
      if (day.number === BASELINE_DAY) baseline = await usageOf(machines, machines.steady)
      yesterday = day
    }
    if (baseline === undefined) throw new Error(`the month has no day ${BASELINE_DAY}`)

    this.when = 'the end'
    for (const peer of machines.members) if (!peer.running) await machines.start(peer)
    for (let n = 0; n < QUIET_HALF_DAYS; n++) {
      await machines.passHours(12)
      await checks.health()
    }
    await sleep(COLLECTION_MS)
    await machines.passHours(REST_HOURS)
    const leaks: string[] = []
    const note = (err: unknown) => leaks.push(errorText(err))
    await checkMemory(machines, baseline, this.#log).catch(note)
    await checkDisks(machines, await checks.pinset(), this.#log).catch(note)
    if (leaks.length > 0) throw new Error(leaks.join('\n'))
    await checks.afterDay()
    await restoreOnFreshClient(machines, machines.member(this.#plan.replaced), this.#user)
  }

  /** A peer that returns gets no time to catch up before the next one goes. */
  async #morning({ off, event, savesByDay }: Day, yesterday: Day | undefined): Promise<void> {
    const [machines, user] = [this.#machines, this.#user]
    for (const [index, peer] of machines.members.entries()) {
      if (index === yesterday?.off && index !== off) await machines.start(peer)
      else if (!peer.running && index !== off) throw new Error(`${peer.name} has exited\n${peer.tail()}`)
    }
    if (off !== undefined && off !== yesterday?.off) {
      const peer = machines.member(off)
      await (this.#random.chance(0.3) ? peer.kill() : machines.stop(peer))
    }
    if (yesterday?.removal === 'undone in the morning') await user.undo()
    if (yesterday?.event === 'upgrade') await user.removeNotes()
    if (event === 'replacement') {
      await machines.replace(this.#plan.replaced)
      await restoreImage(machines, machines.member(this.#plan.replaced), user.image)
    }
    if (event === 'upgrade') await this.#upgrade()
    if (savesByDay) await user.backUpByDay()
  }

  async #evening({ number, event, publishes, pinsFromNetwork, removal }: Day): Promise<void> {
    const user = this.#user
    if (event === 'flip') await this.checks.flipBit()
    if (publishes) await user.publish()
    if (pinsFromNetwork) await user.pinFromNetwork()
    if (removal !== undefined) await user.remove(this.#removals++ % 3 === 1 ? 'name' : 'cid')
    if (event === 'changed image') await this.#changeImage()
    // The last run ends the schedule, or `health` would miss a backup on the quiet days.
    const every = number === this.#plan.days.length ? '0' : '1d'
    await user.backUpAtNight({ isUnmounted: event === 'unmounted disk', every })
  }

  async #changeImage(): Promise<void> {
    await this.#user.saveImage('changed')
    await restoreImage(this.#machines, this.#random.pick(this.#machines.running), this.#user.image)
  }

  /** docs/operations/upgrading.md#rolling-upgrade */
  async #upgrade(): Promise<void> {
    const [machines, { members, steady }] = [this.#machines, this.#machines]
    await machines.prepareUpgrade()
    const first = this.#random.int(0, members.length - 1)
    for (const peer of [...members.slice(first), ...members.slice(0, first)]) {
      const other = this.#random.pick(members.filter((one) => one !== peer))
      await this.#user.writeDuring(other, machines.upgrade(peer))
    }
    await machines.ctl(steady, 'verify', '--full')
    await restoreImage(machines, steady, this.#user.image)
    // An unchanged image could come from ctl's cache of files, and would then not test the new importer.
    await this.#changeImage()
    await this.checks.health()
  }
}
