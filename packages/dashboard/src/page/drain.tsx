import type { BlockedPins, JobProgress, Leftover, PeerDrain, PeerRemoval, RemovalPlan } from '@cluster/interface'
import { useEffect, useState } from 'preact/hooks'
import { ActionButton, Dialog } from './controls.tsx'
import { copyText, drainText, planText, removalPlanText, removalText, stallText } from './drain-text.ts'
import { ErrorMessage } from './error-message.tsx'
import { Message } from './message.tsx'
import { notify } from './notices.tsx'
import { type Outcome, useOnce } from './once.ts'
import { PinExamples } from './replicas.tsx'
import { longRunningClient } from './server.ts'
import { texts } from './texts.ts'

const t = texts.drain

interface PeerDialogProps {
  readonly peer: string
  readonly name: string
  readonly onClose: () => void
}

/**
 * Follows the progress stream of a drain or removal until the dialog is closed. The operation itself continues after
 * the dialog is closed.
 */
function useProgress<T>(
  open: (signal: AbortSignal) => AsyncIterable<T>,
  isFinal: (item: T) => boolean,
  done: (last: T) => string,
) {
  const [control] = useState(() => new AbortController())
  const [progress, setProgress] = useState<T | undefined>(undefined)
  const [phase, setPhase] = useState<'idle' | 'watching' | 'done'>('idle')
  const [error, setError] = useState<unknown>(undefined)
  useEffect(() => () => control.abort(), [control])
  const start = async () => {
    setPhase('watching')
    setError(undefined)
    let last: T | undefined
    try {
      for await (last of open(control.signal)) setProgress(last)
      if (last === undefined || !isFinal(last)) throw new Error(t.interrupted)
      setPhase('done')
      notify({ text: done(last) })
    } catch (err) {
      setPhase('idle')
      setError(err)
    }
  }
  return { progress, phase, error, start }
}

/** A notice would be behind the modal dialog. */
const Failure = ({ error }: { error: unknown }) =>
  error === undefined ? null : <ErrorMessage class="plan bad" role="alert" error={error} />

/** Pins that no other peer can take block a drain or a removal. */
const Summary = ({ text, short }: { text: string; short: number }) => (
  <p class={short > 0 ? 'plan bad' : 'plan'} role="status">
    <Message text={text} />
  </p>
)

/** Previews what will happen to a peer's pins (a dry run). */
const Plan = ({ peer }: { peer: string }) => {
  const request = (signal: AbortSignal) =>
    Array.fromAsync(longRunningClient.peerDrain(peer, { isDryRun: true, signal }))
  const { value, error } = useOnce(request, peer)
  const plan = value?.at(-1)
  if (error !== undefined) return <Failure error={error} />
  return <Summary text={plan === undefined ? t.planPending : planText(plan)} short={plan?.short ?? 0} />
}

const Blocked = ({ pins, title }: { pins: BlockedPins | undefined; title: (n: number) => string }) =>
  pins === undefined || pins.count === 0 ? null : (
    <div class="plan bad" role="status">
      <b>{title(pins.count)}</b>
      <PinExamples {...pins} />
    </div>
  )

/** What a drain, a removal or a rebalance has left to copy, and what holds it up. */
export const JobDetails = ({ update }: { update: JobProgress }) => (
  <>
    {update.progress && <p role="status">{copyText(update.progress)}</p>}
    <Blocked pins={update.stuck} title={t.stuck} />
    {update.stall && (
      <p class="plan bad" role="status">
        <Message text={stallText(update.stall)} />
      </p>
    )}
  </>
)

/**
 * Warns about pins that may lose their last replica if the peer is removed before its pins are replicated elsewhere.
 */
const LastReplicas = ({ peer }: { peer: string }) => {
  const { value, error } = useOnce((signal) => longRunningClient.peerCheck(peer, { signal }), peer)
  if (value !== undefined && value.stop.pins.count > 0) return <Blocked pins={value.stop.pins} title={t.lastReplicas} />
  if (error !== undefined) return <ErrorMessage class="plan bad" summary={texts.check.failed} error={error} />
  return (
    <p class="plan" role="status">
      {value === undefined ? texts.check.running : t.noLastReplicas}
    </p>
  )
}

const Consent = ({ text, isGiven, onChange }: { text: string; isGiven: boolean; onChange: (is: boolean) => void }) => (
  <label class="tick">
    <input type="checkbox" checked={isGiven} onChange={(event) => onChange(event.currentTarget.checked)} />
    {text}
  </label>
)

/** Moves a peer's pins to other peers and shows the progress. The peer stays a member. */
export const Drain = ({ peer, name, onClose }: PeerDialogProps) => {
  const [isForced, setForced] = useState(false)
  const { progress, phase, error, start } = useProgress<PeerDrain>(
    (signal) => longRunningClient.peerDrain(peer, { isForced, signal }),
    ({ pending }) => pending === 0,
    ({ short }) => t.drained(name, short),
  )
  return (
    <Dialog title={t.drainTitle(name)} onClose={onClose}>
      <p>{t.drainText}</p>
      {progress === undefined ? (
        <Plan peer={peer} />
      ) : (
        <Summary text={drainText(name, progress, phase === 'done')} short={progress.short} />
      )}
      {progress && <JobDetails update={progress} />}
      <Failure error={error} />
      {phase === 'idle' && <Consent text={t.forceDrain} isGiven={isForced} onChange={setForced} />}
      <footer>
        <button type="button" class="button" onClick={onClose}>
          {phase === 'idle' && progress === undefined ? texts.cancel : texts.close}
        </button>
        {phase !== 'done' && (
          <ActionButton kind="main" run={start}>
            {t.drain}
          </ActionButton>
        )}
      </footer>
    </Dialog>
  )
}

/** What a removal will do, and what the cluster will not survive afterwards. */
const RemovalPreview = ({ value: plan, error }: Outcome<RemovalPlan>) => {
  if (error !== undefined) return <Failure error={error} />
  if (plan === undefined) return <Summary text={t.planPending} short={0} />
  return (
    <>
      <Summary text={removalPlanText(plan)} short={0} />
      {plan.warnings.map((warning) => (
        <p key={warning} class="plan bad" role="status">
          {t.afterRemoval(warning)}
        </p>
      ))}
    </>
  )
}

const Leftovers = ({ leftovers }: { leftovers: readonly Leftover[] }) => (
  <div class="plan" role="status">
    <b>{t.leftovers}</b>
    <ul>
      {leftovers.map(({ what, fix }) => (
        <li key={what}>
          <Message text={`${what}. ${fix}`} />
        </li>
      ))}
    </ul>
  </div>
)

/** Removes a peer and shows the progress of moving its pins. */
export const Removal = ({ peer, name, isUnreachable, onClose }: PeerDialogProps & { isUnreachable: boolean }) => {
  const [isForced, setForced] = useState(false)
  const [allowsOneCopy, setAllowsOneCopy] = useState(false)
  // The plan is kept for the end, since the peer that serves this page may be the one that goes.
  const plan = useOnce((signal) => longRunningClient.removalPlan([peer], { signal }), peer)
  const { progress, phase, error, start } = useProgress<PeerRemoval>(
    (signal) => longRunningClient.peerRemoval(peer, { isForced, allowsOneCopy, signal }),
    ({ isRemoved }) => isRemoved,
    () => t.removed(name),
  )
  // An unreachable peer is removed first; the stream then continues until its pins are reallocated.
  const isRemoved = progress?.isRemoved ?? false
  return (
    <Dialog title={t.removeTitle(name)} onClose={onClose}>
      {!isRemoved && <p>{isUnreachable ? t.removeUnreachable : t.removeText}</p>}
      {progress === undefined ? (
        <RemovalPreview {...plan} />
      ) : (
        <Summary text={removalText(name, progress)} short={progress.short} />
      )}
      {phase === 'idle' && !isRemoved && (isUnreachable || isForced) ? (
        <LastReplicas peer={peer} />
      ) : (
        <Blocked pins={progress?.lastReplicas} title={t.lastReplicas} />
      )}
      {progress && <JobDetails update={progress} />}
      <Failure error={error} />
      {isRemoved && plan.value?.leftovers.length ? <Leftovers leftovers={plan.value.leftovers} /> : null}
      {phase === 'idle' && !isRemoved && (
        <>
          <Consent text={t.allowOneCopy} isGiven={allowsOneCopy} onChange={setAllowsOneCopy} />
          <Consent text={t.force} isGiven={isForced} onChange={setForced} />
        </>
      )}
      <footer>
        <button type="button" class="button" onClick={onClose}>
          {phase === 'idle' && progress === undefined ? texts.cancel : texts.close}
        </button>
        {!isRemoved && (
          <ActionButton kind="danger" disabled={(plan.value ?? plan.error) === undefined} run={start}>
            {t.remove}
          </ActionButton>
        )}
      </footer>
    </Dialog>
  )
}
