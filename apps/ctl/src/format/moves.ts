import {
  formatGoDuration,
  type MoveCount,
  type MoveProgress,
  type Moves,
  type PeerDrain,
  type Rebalance,
} from '@cluster/interface'
import { countOf, humanBytes } from './human.ts'
import { readingText } from './replicas.ts'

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

/** The progress line of a drain or a removal. It must fit into 80 columns. */
export function departureLine({
  moved,
  pending,
  reading,
  progress,
}: Pick<PeerDrain, 'moved' | 'pending' | 'reading' | 'progress'>): string {
  const waiting = progress === undefined ? ' for replicas on other peers' : progressText(progress)
  return `${countOf(moved, 'pin')} reallocated, ${pending} still waiting${waiting}${reading ? `; ${readingText(reading)}` : ''}`
}

export const movesText = (moves: Moves): string =>
  [
    `Copying: ${countText(moves.copying)}`,
    `Waiting: ${countText(moves.waiting)}`,
    moves.bytesPerSecond === undefined ? '' : `Rate: ${bytesText(moves.bytesPerSecond)}/s`,
    moves.secondsLeft === undefined ? '' : `Time left: ${formatGoDuration(moves.secondsLeft * 1_000)}`,
    `Limit: ${moves.limit === undefined ? 'off' : `${bytesText(moves.limit)}/s`}`,
    `Paused: ${moves.isPaused ? 'yes' : 'no'}`,
  ]
    .filter((line) => line !== '')
    .join('\n')

export function rebalanceText({ moved, reverted, left, peers, progress }: Rebalance): string {
  const shares = peers.map(({ peer, pins, planned, bytes, plannedBytes }) => {
    const counts = `${peer} | ${countOf(pins, 'pin')}${pins === planned ? '' : ` -> ${planned}`}`
    return `${counts} | ${bytesText(bytes)}${bytes === plannedBytes ? '' : ` -> ${bytesText(plannedBytes)}`}`
  })
  const done = moved > 0 || reverted ? `${countOf(moved, 'pin')} moved` : 'Nothing to move'
  return [...shares, left > 0 ? `${countOf(left, 'pin')} to move${progressText(progress)}` : done].join('\n')
}
