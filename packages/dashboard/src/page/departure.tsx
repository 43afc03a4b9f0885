import { type BlockedPins, errorText, type PeerDrain, type PeerRemoval } from '@cluster/interface'
import { useEffect, useState } from 'preact/hooks'
import { ActionButton, Dialog } from './controls.tsx'
import { drainText, planText, removalText } from './departure-text.ts'
import { notify } from './notices.tsx'
import { useOnce } from './once.ts'
import { PinExamples } from './replicas.tsx'
import { patientServer } from './server.ts'
import { texts } from './texts.ts'

const t = texts.departure

interface Asked {
  readonly peer: string
  readonly name: string
  readonly onClose: () => void
}

/** Follows a stream of progress until its dialog is closed, which ends the watching but not the work. */
function useProgress<T>(open: (signal: AbortSignal) => AsyncIterable<T>, isFinal: (item: T) => boolean, done: string) {
  const [control] = useState(() => new AbortController())
  const [progress, setProgress] = useState<T | undefined>(undefined)
  const [phase, setPhase] = useState<'idle' | 'watching' | 'done'>('idle')
  useEffect(() => () => control.abort(), [control])
  const start = async () => {
    setPhase('watching')
    let last: T | undefined
    try {
      for await (last of open(control.signal)) setProgress(last)
      if (last === undefined || !isFinal(last)) throw new Error(t.cut)
      setPhase('done')
      notify({ text: done })
    } catch (err) {
      setPhase('idle')
      if (!control.signal.aborted) throw err
    }
  }
  return { progress, phase, start }
}

/** Says what happens to the pins of a peer, before anything is done. */
const Plan = ({ peer }: { peer: string }) => {
  const ask = (signal: AbortSignal) => Array.fromAsync(patientServer.peerDrain(peer, { isDryRun: true, signal }))
  const { value, error } = useOnce(ask, peer)
  const plan = value?.at(-1)
  return (
    <p class="plan" role="status">
      {plan !== undefined ? planText(plan) : error === undefined ? t.planPending : errorText(error)}
    </p>
  )
}

const Blocked = ({ pins, title }: { pins: BlockedPins | undefined; title: (n: number) => string }) =>
  pins === undefined || pins.count === 0 ? null : (
    <div class="plan bad" role="status">
      <b>{title(pins.count)}</b>
      <PinExamples {...pins} />
    </div>
  )

/** Warns before a removal that does not wait for replicas. */
const LastReplicas = ({ peer }: { peer: string }) => {
  const { value, error } = useOnce((signal) => patientServer.peerCheck(peer, { signal }), peer)
  if (value !== undefined && value.stop.pins.count > 0) return <Blocked pins={value.stop.pins} title={t.lastReplicas} />
  const unknown = error === undefined ? texts.check.running : texts.check.failed(errorText(error))
  return (
    <p class="plan" role="status">
      {value === undefined ? unknown : t.noLastReplicas}
    </p>
  )
}

const Force = ({ text, isForced, onChange }: { text: string; isForced: boolean; onChange: (is: boolean) => void }) => (
  <label class="tick">
    <input type="checkbox" checked={isForced} onChange={(event) => onChange(event.currentTarget.checked)} />
    {text}
  </label>
)

/** Moves the pins of a peer to others, and shows the progress. The peer stays a member. */
export const Drain = ({ peer, name, onClose }: Asked) => {
  const [isForced, setForced] = useState(false)
  const { progress, phase, start } = useProgress<PeerDrain>(
    (signal) => patientServer.peerDrain(peer, { isForced, signal }),
    ({ pending }) => pending === 0,
    t.drained(name),
  )
  return (
    <Dialog title={t.drainTitle(name)} onClose={onClose}>
      <p>{t.drainText}</p>
      {progress === undefined ? (
        <Plan peer={peer} />
      ) : (
        <p class="plan" role="status">
          {drainText(name, progress, phase === 'done')}
        </p>
      )}
      <Blocked pins={progress?.stuck} title={t.stuck} />
      {phase === 'idle' && <Force text={t.forceDrain} isForced={isForced} onChange={setForced} />}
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

/** Removes a peer, and shows how its pins move to others. */
export const Removal = ({ peer, name, isAway, onClose }: Asked & { isAway: boolean }) => {
  const [isForced, setForced] = useState(false)
  const { progress, phase, start } = useProgress<PeerRemoval>(
    (signal) => patientServer.peerRemoval(peer, { isForced, signal }),
    ({ isRemoved }) => isRemoved,
    t.removed(name),
  )
  // An unreachable peer is removed first, and the stream goes on until its pins have other peers.
  const isRemoved = progress?.isRemoved ?? false
  return (
    <Dialog title={t.removeTitle(name)} onClose={onClose}>
      {!isRemoved && <p>{isAway ? t.removeAway : t.removeText}</p>}
      {progress === undefined ? (
        <Plan peer={peer} />
      ) : (
        <p class="plan" role="status">
          {removalText(name, progress)}
        </p>
      )}
      {phase === 'idle' && !isRemoved && (isAway || isForced) ? (
        <LastReplicas peer={peer} />
      ) : (
        <Blocked pins={progress?.lastReplicas} title={t.lastReplicas} />
      )}
      <Blocked pins={progress?.stuck} title={t.stuck} />
      {phase === 'idle' && !isAway && !isRemoved && <Force text={t.force} isForced={isForced} onChange={setForced} />}
      <footer>
        <button type="button" class="button" onClick={onClose}>
          {phase === 'idle' && progress === undefined ? texts.cancel : texts.close}
        </button>
        {!isRemoved && (
          <ActionButton kind="danger" run={start}>
            {t.remove}
          </ActionButton>
        )}
      </footer>
    </Dialog>
  )
}
