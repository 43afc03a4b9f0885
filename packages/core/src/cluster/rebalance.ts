import type { AbortOptions, CidText, PeerId, Pin, Rebalance } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { Balance, type BalanceFacts, type Move, withOther } from '../allocator/balance.ts'
import { inPlaceOf } from '../part-needs.ts'
import { freshMetrics } from './allocation.ts'
import { askAll } from './fan-out.ts'
import type { ClusterParts } from './parts.ts'
import { catchUp } from './pin.ts'

/** Pins that get another peer at the same time. Their writes share a commit. */
const BATCH = 32

export interface RebalanceOptions extends AbortOptions {
  /** Only reports the planned moves. */
  readonly isDryRun?: boolean
  /** So many pins at most get another peer in a second. */
  readonly perSecond?: number
}

/**
 * Moves pins to peers that have few pins for their space, such as new ones. It keeps no state: after an interruption,
 * the next call goes on. A peer drops its copy only when others hold the pin.
 */
export async function* rebalance(
  parts: ClusterParts,
  { isDryRun = false, perSecond = BATCH, ...options }: RebalanceOptions = {},
): AsyncIterable<readonly Rebalance[]> {
  const { state, clock, logger } = parts
  await catchUp(parts, options)
  const facts = await factsOf(parts, options)
  const plan = new Balance(facts)
  let left = 0
  for await (const pins of state.list(options))
    for (const { allocations } of pins) if (plan.move(allocations) !== undefined) left++
  const peers = plan.shares
  yield [{ moved: 0, left, peers }]
  if (isDryRun || left === 0) return

  const balance = new Balance(facts)
  const size = Math.max(1, Math.min(BATCH, perSecond))
  let moved = 0
  let batch: (Move & { cid: CidText })[] = []
  const giveBatch = async () => {
    const done = await Promise.all(batch.map((move) => give(parts, move, options)))
    moved += done.filter(Boolean).length
    left = Math.max(0, left - batch.length)
    await pause(clock, (batch.length / perSecond) * 1_000, options.signal)
    batch = []
    return [{ moved, left, peers }]
  }
  for await (const pins of state.list(options)) {
    for (const { cid, allocations } of pins) {
      const move = balance.move(allocations)
      if (move !== undefined) batch.push({ ...move, cid })
      if (batch.length >= size) yield await giveBatch()
    }
  }
  yield await giveBatch()
  logger.info('moved pins to peers that had few', { moved })
}

/**
 * The peers that may get pins now, with their pins and their space. If the space is unknown, all peers count as equally
 * large.
 */
async function factsOf(parts: ClusterParts, options: AbortOptions): Promise<BalanceFacts> {
  const { self, state, monitor, allocator, consensus, upkeep, remote, ipfs, clock } = parts
  await freshMetrics(parts, options)
  const levels = allocator.metricNames.map(
    (name) => new Map(monitor.latest(name).map((metric) => [metric.peer, metric])),
  )
  const away = new Set([...upkeep.peers('drain'), ...upkeep.peers('maintenance')])
  const peers = consensus.peers().filter((peer) => !away.has(peer) && levels.every((level) => level.has(peer)))
  const pins = new Map(peers.map((peer) => [peer, 0]))
  for await (const chunk of state.list(options)) {
    for (const { allocations } of chunk)
      for (const peer of allocations) if (pins.has(peer)) pins.set(peer, (pins.get(peer) ?? 0) + 1)
  }
  const free = new Map(monitor.latest('freespace').map(({ peer, weight }) => [peer, Number(weight)]))
  const space = new Map<PeerId, number>()
  const ask = (peer: PeerId, to: AbortOptions) => (peer === self ? ipfs.repoStat(to) : remote.repoStat(peer, to))
  for await (const answer of askAll(peers, ask, { clock, ...options })) {
    const left = free.get(answer.peer)
    if ('value' in answer && left !== undefined) space.set(answer.peer, Number(answer.value.repoSize) + left)
  }
  const groups = levels
    .map((level) => new Map([...level].flatMap(([peer, m]) => (m.partitionable ? [[peer, m.value] as const] : []))))
    .filter((level) => level.size > 0)
  return { pins, space: space.size === peers.length ? space : new Map(peers.map((peer) => [peer, 1])), groups }
}

/** Writes the pin as it is now, with one peer in the place of another. Gives false if that is no longer possible. */
async function give(
  parts: ClusterParts,
  { cid, from, to }: Move & { cid: CidText },
  options: AbortOptions,
): Promise<boolean> {
  let isDone = false
  const decide = async (tryOptions: AbortOptions): Promise<Pin | undefined> => {
    await catchUp(parts, tryOptions)
    const pin = await parts.state.get(cid)
    isDone = pin?.allocations.includes(from) === true && !pin.allocations.includes(to)
    // The pin keeps its timestamp, so that newer pins of users are fetched before it.
    return pin && isDone ? inPlaceOf(pin, { ...pin, allocations: withOther(pin.allocations, from, to) }) : undefined
  }
  await parts.consensus.logPin(decide, options)
  return isDone
}
