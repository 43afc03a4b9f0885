import type { MoveProgress, PeerDrain, PeerRemoval, RemovalPlan, Stall } from '@cluster/interface'
import { formatBytes } from '@cluster/runtime/text'
import { span } from '../format.ts'
import { texts } from './texts.ts'

const t = texts.drain

const sentences = (...all: readonly (string | false | undefined)[]): string => all.filter(Boolean).join(' ')

/**
 * Describes the dry run of a drain. Each pin on the drained peer either will move (`pending`), has no other peer to go
 * to (`short`), or is allocated to all peers (`everywhere`).
 */
export const planText = ({ pending, short, why, everywhere }: PeerDrain): string =>
  sentences(
    pending > 0 ? t.plan(pending) : short === 0 && t.planNone,
    everywhere > 0 && t.everywhere(everywhere),
    short > 0 && t.short(short, why),
  )

export const drainText = (name: string, { moved, pending, short, why }: PeerDrain, isDone: boolean): string =>
  sentences(
    isDone && t.drained(name, short),
    t.moved(moved),
    pending > 0 && t.pending(pending),
    short > 0 && t.short(short, why),
  )

export const removalPlanText = ({ copied, reduced }: RemovalPlan): string =>
  sentences(copied > 0 && t.copied(copied), reduced > 0 && t.reduced(reduced)) || t.planNone

export const removalText = (name: string, { isRemoved, moved, pending, short, why }: PeerRemoval): string =>
  sentences(
    isRemoved && t.removed(name),
    t.moved(moved),
    pending > 0 && (isRemoved ? t.replicating(pending) : t.pending(pending)),
    short > 0 && t.short(short, why),
  )

export const copyText = ({ bytesLeft, secondsLeft }: MoveProgress): string =>
  t.leftToCopy(formatBytes(bytesLeft), secondsLeft === undefined ? undefined : span(secondsLeft * 1_000))

export const stallText = ({ cause, fix }: Stall): string => sentences(t.stalled(cause), fix)
