import { BulkOperator } from './bulk-operator.ts'
import { follow } from './command.ts'
import { converge } from './convergence.ts'
import { Faults } from './faults.ts'
import { Operator } from './operator.ts'
import { SUSPECT_MS } from './oracle.ts'
import { settleUnderFaults } from './repair.ts'
import { Tenants } from './tenants.ts'
import { MINUTE, type World } from './world.ts'

/** Plays the situations that few seeds reach. Unlike a recorded seed, it still reaches them after a change of timing. */
export async function playScript(world: World): Promise<void> {
  const faults = new Faults(world)
  const operator = new Operator(world, faults, [1, 2])
  world.bootstrap(3)
  const [leaving, readOnly] = world.hosts
  if (leaving === undefined || readOnly === undefined) throw new RangeError('the script needs two peers')
  await world.sleep(MINUTE)

  world.trace('a rebalance moves pins that have more replicas than their minimum')
  for (let adds = 0; adds < 8; adds++) await operator.add()
  operator.join()
  await world.sleep(2 * SUSPECT_MS + MINUTE)
  await operator.command('rebalance', '', (api, options) => follow(api.rebalance?.(options)))

  world.trace('a peer with the only replicas of some pins is removed')
  for (let adds = 0; adds < 3; adds++) await new Operator(world, faults, [1, 1]).add(leaving)
  await world.sleep(MINUTE)
  await operator.remove(leaving, { kind: 'remove' })

  world.trace('a pin is allocated to a peer with a read-only disk')
  faults.areLasting = true
  faults.makeReadOnly(readOnly)
  await new Operator(world, faults, [2, 2]).pinLocal(world.members.at(-1), readOnly)
  await settleUnderFaults(world)
  faults.endAll()

  const bulk = new BulkOperator(world, faults, operator)
  await bulk.round({ kind: 'mirror', flaw: 'cutList' })
  await bulk.round({ kind: 'restore', flaw: 'damaged' })

  faults.isCalm = false
  await new Tenants(world, operator).replaceVersionAndUndoRemoval()
  await bulk.finish()
  await converge(world)

  world.trace('a dead peer is removed')
  faults.isCalm = false
  faults.die(readOnly)
  await world.sleep(MINUTE)
  await operator.remove(readOnly, { kind: 'forceRemove' })
}
