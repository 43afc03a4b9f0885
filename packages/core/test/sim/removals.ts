import type { BulkChange } from '@cluster/interface'
import { follow, request } from './command.ts'
import type { Dag } from './dag.ts'
import type { Host } from './host.ts'
import type { World } from './world.ts'

/** From now on, an acknowledged upload is protected only by its grace period. */
export function giveUp(world: World, dag: Dag): void {
  if (world.oracle.uploads.delete(dag)) world.deadlines?.beforeRemoval(dag)
}

/** Removes a pin by itself, or in a bulk removal. Returns false if the outcome is unknown. */
export async function remove(world: World, via: Host, dag: Dag, { isBulk = false } = {}): Promise<boolean> {
  const { cid } = dag
  const label = `${isBulk ? 'bulk ' : ''}unpin ${cid}`
  giveUp(world, dag)
  world.trace(`> ${label} through ${via.name}`)
  const outcome = await request(world, via, label, async (api, options) => {
    if (!isBulk) return void (await api.unpin(cid, options))
    return (await follow(api.bulk?.(ReadableStream.from<BulkChange>([{ type: 'unpin', cid }]), options)))?.error
  })
  return outcome !== undefined && !outcome.value
}

/** Undoes the latest removal of a pin. Returns whether its content was reported as stored, which it must then remain. */
export async function undo(world: World, via: Host, dag: Dag): Promise<boolean> {
  const label = `undo of ${dag.cid}`
  world.trace(`> ${label} through ${via.name}`)
  const outcome = await request(world, via, label, async (api, options) => {
    const [latest] = (await api.operations?.({ ...options, search: dag.cid })) ?? []
    return latest && follow(api.undo?.(latest.operation, { ...options, checksContent: true }))
  })
  const step = outcome?.value
  if (step?.change !== 'add' || step.error !== '' || step.content !== undefined) return false
  world.note('undoneUploads', `< ${label} succeeds`)
  world.oracle.uploads.add(dag)
  world.oracle.checkUploads('after its undo')
  return true
}
