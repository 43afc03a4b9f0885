import { SeededRandom } from '@cluster/testkit'
import { BulkOperator } from './bulk-operator.ts'
import { converge } from './convergence.ts'
import type { Counts } from './counters.ts'
import { Faults } from './faults.ts'
import { auditHealth } from './health.ts'
import { type Action, Operator } from './operator.ts'
import { type Invariant, MINUTE, SECOND, World } from './world.ts'

export interface Outcome {
  readonly violations: ReadonlyMap<Invariant, string>
  readonly counts: Counts
  readonly virtualMs: number
}

/** Simulates one seed: rounds of commands and faults, each followed by an audit, and then the recovery. */
export async function simulate(seed: number, onLine?: (line: string) => void): Promise<Outcome> {
  const world = new World(seed, onLine)
  const fail = (err: unknown) => world.violate('failure', err instanceof Error ? `${err.stack}` : String(err))
  process.on('unhandledRejection', fail)
  await world.scheduler.run(() => play(world)).catch(fail)
  process.off('unhandledRejection', fail)
  return { violations: world.violations, counts: world.counts, virtualMs: world.now }
}

async function play(world: World): Promise<void> {
  // The sequence of actions has its own random generator, which reseeds the world's generator at each step. So a timing
  // change in the cluster's code leaves most of a simulation unchanged, and recorded seeds keep triggering the same
  // bugs.
  const random = new SeededRandom(world.random.int(0, 2 ** 31))
  const faults = new Faults(world)
  const operator = new Operator(world, faults)
  // Each run omits some actions and stresses others (swarm testing), to reach states that an even mix rarely does.
  const mix = (actions: readonly Action[], scale: number) =>
    actions.flatMap(([weight, act]) => Array.from({ length: weight * scale * random.pick([0, 1, 1, 3]) }, () => act))
  const actions = [() => operator.add(), ...mix(operator.actions, 2), ...mix(faults.actions, random.pick([0, 1, 2, 4]))]

  world.bootstrap(random.pick([1, 2, 3, 3, 3, 4, 4, 5]))
  void watchMembers(world)
  await world.sleep(20 * SECOND)
  for (let adds = random.int(2, 8); adds > 0; adds--) await operator.add()
  for (let rounds = random.int(1, 3); rounds > 0; rounds--) {
    faults.isCalm = false
    const pauseMaxMs = random.pick([2, 8, 20]) * SECOND
    for (let steps = random.int(8, 30); steps > 0; steps--) {
      world.random.reseed(random.int(0, 2 ** 31))
      void random.pick(actions)()
      await world.sleep(random.chance(0.2) ? random.int(0, 200) : random.int(0, pauseMaxMs))
    }
    faults.isCalm = true
    await world.sleep(random.int(0, 2 * MINUTE))
    faults.healNetwork()
    await auditHealth(world)
  }

  world.trace('the faults end')
  faults.endAll()
  await world.sleep(90 * SECOND)
  for (const host of world.members) if (host.isDead && world.random.chance(0.7)) await operator.remove(host)
  await operator.verify()
  await converge(world)
  await auditHealth(world)

  if (world.violations.size > 0 || random.chance(0.5)) return
  world.trace('the bulk changes begin')
  const bulk = new BulkOperator(world, faults, operator)
  for (let rounds = random.int(2, 4); rounds > 0; rounds--) {
    world.random.reseed(random.int(0, 2 ** 31))
    await bulk.round()
  }
  await bulk.finish()
  await operator.verify()
  await converge(world)
  await auditHealth(world)
}

async function watchMembers(world: World): Promise<never> {
  for (;;) {
    await world.sleep(2 * SECOND)
    world.refreshMembers()
  }
}
