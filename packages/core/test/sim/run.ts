import { SeededRandom } from '@cluster/testkit'
import { BulkOperator } from './bulk-operator.ts'
import { Clients } from './clients.ts'
import { converge } from './convergence.ts'
import type { Counts } from './counters.ts'
import type { Invariant } from './environment.ts'
import type { Action } from './faults.ts'
import { Faults } from './faults.ts'
import { auditHealth } from './health.ts'
import { Operator } from './operator.ts'
import { settleUnderFaults } from './repair.ts'
import { Scenarios } from './scenarios.ts'
import { playScript } from './script.ts'
import { hasAccounts, hasLastingFaults, hasUploads } from './seeds.ts'
import { Tenants } from './tenants.ts'
import { Uploader } from './uploader.ts'
import { MINUTE, SECOND, World } from './world.ts'

/** Several times the longest run, in virtual time. Without a limit, a command that hangs would go unreported. */
const RUN_MAX_MS = 8 * 60 * MINUTE

export interface Outcome {
  readonly violations: ReadonlyMap<Invariant, string>
  readonly counts: Counts
  readonly virtualMs: number
}

/**
 * Runs the simulation for one seed. It consists of several rounds of commands and faults, with an audit after each
 * round. At the end, the cluster is left to recover. Violating an invariant in `fatal` ends the run early.
 */
export async function simulate(
  seed: number,
  onLine?: (line: string) => void,
  fatal: readonly Invariant[] = [],
): Promise<Outcome> {
  const world = new World(seed, onLine)
  const fail = (err: unknown) => world.violate('failure', err instanceof Error ? `${err.stack}` : String(err))
  process.on('unhandledRejection', fail).on('uncaughtException', fail)
  const start = () => {
    if (world.hasClients) return playClients(world)
    return hasUploads(seed) ? playUploads(world) : play(world, hasAccounts(seed), hasLastingFaults(seed))
  }
  const run = () => Promise.race([world.isScripted ? playScript(world) : start(), watch(world, fatal)])
  await world.scheduler.run(run).catch(fail)
  process.off('unhandledRejection', fail).off('uncaughtException', fail)
  return { violations: world.violations, counts: world.counts, virtualMs: world.now }
}

async function play(world: World, withAccounts: boolean, withLastingFaults: boolean): Promise<void> {
  // Choose the actions with a separate random generator, and reseed the world's generator from it at each step. A
  // timing change in the cluster's code then leaves most of a simulation unchanged, so recorded seeds keep triggering
  // the same bugs.
  const random = new SeededRandom(world.random.int(0, 2 ** 31))
  const faults = new Faults(world)
  const operator = new Operator(world, faults)
  const scenarios = new Scenarios(world, faults, operator)
  // Each run omits some actions and makes others more frequent (swarm testing). This reaches states that are rare when
  // every run uses the same mix of actions.
  const mix = (actions: readonly Action[], scale: number) =>
    actions.flatMap(([weight, act]) => Array.from({ length: weight * scale * random.pick([0, 1, 1, 3]) }, () => act))
  const commands = [() => operator.add(), ...mix(operator.actions, 2)]
  const actions = [...commands, ...mix([...faults.actions, ...scenarios.actions], random.pick([0, 1, 2, 4]))]
  const tenants = withAccounts ? new Tenants(world, operator) : undefined
  const requests = weighted(tenants?.actions ?? [])

  world.bootstrap(random.pick(withLastingFaults ? [2, 3, 3, 4, 4, 4, 5, 5] : [1, 2, 3, 3, 3, 4, 4, 5]))
  await world.sleep(20 * SECOND)
  for (let adds = random.int(2, 8); adds > 0; adds--) await operator.add()
  await tenants?.begin()
  if (withLastingFaults && random.chance(0.5)) await scenarios.moveVoluntarily()
  for (let rounds = withLastingFaults ? random.pick([0, 0, 1, 1, 2]) : random.int(1, 3); rounds > 0; rounds--) {
    faults.isCalm = false
    const pauseMaxMs = random.pick([2, 8, 20]) * SECOND
    for (let steps = random.int(8, 30); steps > 0; steps--) {
      world.random.reseed(random.int(0, 2 ** 31))
      void random.pick(actions)()
      // Requests come in bursts, so that they race with each other and with the action.
      for (let count = tenants ? random.int(0, 3) : 0; count > 0; count--)
        world.clock.schedule(random.pick([0, 0, 30, 300, 3 * SECOND]), random.pick(requests))
      await world.sleep(random.chance(0.2) ? random.int(0, 200) : random.int(0, pauseMaxMs))
    }
    faults.isCalm = true
    await world.sleep(random.int(0, 2 * MINUTE))
    faults.healNetwork()
    await auditHealth(world)
  }

  if (withLastingFaults) {
    await startLastingFaults(world, random, { faults, operator, scenarios, commands })
    void operator.verify()
    await settleUnderFaults(world)
    if (world.violations.size > 0) return
  }

  world.trace('the faults end')
  faults.endAll()
  await world.sleep(90 * SECOND)
  for (const host of world.members) if (host.isDead && world.random.chance(0.7)) await operator.remove(host)
  const bulk = new BulkOperator(world, faults, operator)
  // The content of a removed account has a grace period.
  if (withAccounts) await bulk.finish()
  await operator.verify()
  await converge(world)
  await auditHealth(world)

  if (withAccounts || withLastingFaults || world.violations.size > 0) return
  world.trace('the bulk changes begin')
  for (let rounds = random.int(2, 4); rounds > 0; rounds--) {
    world.random.reseed(random.int(0, 2 ** 31))
    await bulk.round()
  }
  await bulk.finish()
  await operator.verify()
  await converge(world)
  await auditHealth(world)
}

/** Shards and shared blocks have runs of their own, since the checks of replicas take each block to belong to one pin. */
async function playUploads(world: World): Promise<void> {
  const random = new SeededRandom(world.random.int(0, 2 ** 31))
  const faults = new Faults(world, [100, SECOND, 5 * SECOND, 20 * SECOND, 90 * SECOND])
  const uploader = new Uploader(world)
  world.bootstrap(random.pick([1, 2, 3, 3, 3, 4]))
  await world.sleep(MINUTE)
  if (world.deadlines === undefined) await uploader.collectDuringEachKind()
  else await uploader.awaitDeadlines()
  await uploader.addToLaggingPeer(faults)
  // A crdt write is on one disk when it is acknowledged, so a fault can hide it from the peers that have the blocks.
  const faultChance = world.isCrdt ? 0 : random.pick([0, 0.05, 0.1, 0.2])
  for (let steps = 150; steps > 0; steps--) {
    world.random.reseed(random.int(0, 2 ** 31))
    void random.pick(weighted(random.chance(faultChance) ? faults.interruptions : uploader.actions))()
    await world.sleep(random.int(0, random.pick([50, 500, 10 * SECOND])))
  }
  await world.sleep(2 * MINUTE)
  world.trace('the faults end')
  faults.endAll()
  await world.deadlines?.finish()
  await uploader.versions.checkRepairs()
  await uploader.checkSpace()
}

/** Clients record what they write and read, while leaders change and replies get lost. */
async function playClients(world: World): Promise<void> {
  const { random } = world
  const faults = new Faults(world, [100, SECOND, 5 * SECOND, 20 * SECOND])
  const clients = new Clients(world)
  world.bootstrap(random.pick([3, 3, 3, 4, 5]))
  await world.sleep(MINUTE)
  const stopClients = await clients.start()
  faults.disturbWrites(random.pick([0.1, 0.3]))
  const actions = weighted([...faults.interruptions, [random.pick([3, 10, 40]), () => faults.handOver()]])
  for (let steps = 40; steps > 0; steps--) {
    void random.pick(actions)()
    await world.sleep(random.int(0, random.pick([2, 10, 20]) * SECOND))
  }
  await stopClients()
  await world.sleep(MINUTE)
  world.trace('the faults end')
  faults.endAll()
  await world.sleep(MINUTE)
  await clients.check()
}

type Act = Action[1]

/** Starts only a few faults, so that a quorum is often left, and then lets new pins and other commands meet them. */
async function startLastingFaults(
  world: World,
  random: SeededRandom,
  {
    faults,
    operator,
    scenarios,
    commands,
  }: { faults: Faults; operator: Operator; scenarios: Scenarios; commands: readonly Act[] },
): Promise<void> {
  const step = async (choices: readonly Act[], times: number, waitMs = 0) => {
    for (let left = times; left > 0; left--) {
      world.random.reseed(random.int(0, 2 ** 31))
      await Promise.race([random.pick(choices)(), world.sleep(waitMs)])
      await world.sleep(random.int(0, 5 * SECOND))
    }
  }
  faults.isCalm = false
  faults.areLasting = true
  const hasScenario = random.chance(0.7)
  await step(weighted(scenarios.actions), hasScenario ? 1 : 0, 2 * MINUTE)
  await step(weighted(faults.partialFailures), hasScenario ? random.int(0, 1) : random.int(1, 3))
  await step(weighted(faults.actions), random.pick([0, 0, 1, 2]))
  await step([() => operator.add(), () => operator.pinLocal()], random.int(2, 5))
  await step(commands, random.int(0, 4))
  faults.isCalm = true
}

const weighted = (actions: readonly Action[]) =>
  actions.flatMap(([weight, act]) => Array.from({ length: weight }, () => act))

async function watch(world: World, fatal: readonly Invariant[]): Promise<void> {
  while (!fatal.some((invariant) => world.violations.has(invariant))) {
    if (world.now > RUN_MAX_MS) return world.violate('failure', 'the run does not end')
    await world.sleep(2 * SECOND)
    world.refreshMembers()
    world.moves.sample()
  }
}
