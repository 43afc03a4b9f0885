import {
  FEWER_COPIES,
  formatGoDuration,
  type MoveCount,
  type MoveProgress,
  type Moves,
  type PeerDrain,
  type PeerRemoval,
  type Rebalance,
} from '@cluster/interface'
import { countOf, humanBytes } from './human.ts'
import { readingText, stuckText } from './replicas.ts'

const bytesText = (bytes: number): string => humanBytes(BigInt(Math.round(bytes)))
const countText = ({ pins, bytes }: MoveCount): string => `${countOf(pins, 'pin')} (${bytesText(bytes)})`

const PAUSED = 'moves are paused: waiting for `ipfs-cluster-ctl moves resume`'

export const pausedText = (progress: MoveProgress | undefined): string => (progress?.isPaused ? PAUSED : '')

const progressParts = ({ bytesLeft, bytesPerSecond, secondsLeft }: MoveProgress): readonly string[] => [
  bytesText(bytesLeft),
  ...(bytesPerSecond === undefined ? [] : [`${bytesText(bytesPerSecond)}/s`]),
  ...(secondsLeft === undefined ? [] : [formatGoDuration(secondsLeft * 1_000)]),
]

/** The bytes left, the rate and the time left, to append to a line. */
export const progressText = (progress: MoveProgress | undefined): string =>
  progress === undefined ? '' : ` (${progressParts(progress).join(', ')})`

/** An update of a drain, a removal or a rebalance. */
type JobUpdate = PeerDrain | PeerRemoval | Rebalance

/** It must fit into 80 columns. */
export function jobLine(update: JobUpdate): string {
  const { pending, reading } = 'left' in update ? { pending: update.left, reading: 0 } : update
  const counts = `${countOf(update.completed ?? update.moved, 'pin')} moved, ${pending} remaining`
  return `${counts}${progressText(update.progress)}${reading ? `; ${readingText(reading)}` : ''}`
}

/** What holds a job up, and what to do about it. */
export function jobNotices(update: JobUpdate): readonly string[] {
  const { stuck, stall, progress } = update
  if (stall !== undefined) {
    const isListed = stuck?.examples[0]?.why === stall.cause
    return [stuckText(stuck), `${isListed ? '' : `stalled: ${stall.cause}\n`}Fix: ${stall.fix}`]
  }
  return [stuckText(stuck), pausedText(progress)]
}

export const movesText = (moves: Moves): string =>
  [
    `Copying: ${countText(moves.copying)}`,
    `Waiting: ${countText(moves.waiting)}`,
    moves.surplus === undefined ? '' : `Surplus to drop: ${countText(moves.surplus)}`,
    moves.bytesPerSecond === undefined ? '' : `Rate: ${bytesText(moves.bytesPerSecond)}/s`,
    moves.secondsLeft === undefined ? '' : `Time left: ${formatGoDuration(moves.secondsLeft * 1_000)}`,
    `Limit: ${moves.limit === undefined ? 'off' : `${bytesText(moves.limit)}/s`}`,
    `Paused: ${moves.isPaused ? 'yes' : 'no'}`,
  ]
    .filter((line) => line !== '')
    .join('\n')

export function rebalanceText({ moved, reverted, left, peers, progress, isEverywhere }: Rebalance): string {
  const shares = peers.map(({ peer, pins, planned, bytes, plannedBytes }) => {
    const counts = `${peer} | ${countOf(pins, 'pin')}${pins === planned ? '' : ` -> ${planned}`}`
    return `${counts} | ${bytesText(bytes)}${bytes === plannedBytes ? '' : ` -> ${bytesText(plannedBytes)}`}`
  })
  const done =
    moved > 0 || reverted
      ? `${countOf(moved, 'pin')} moved`
      : `Nothing to move${isEverywhere ? `: ${FEWER_COPIES}` : ''}`
  return [...shares, left > 0 ? `${countOf(left, 'pin')} to move${progressText(progress)}` : done].join('\n')
}
