import { errorText, type PeerDrain, type PeerRemoval } from '@cluster/interface'
import { useEffect, useState } from 'preact/hooks'
import { ActionButton, Dialog } from './controls.tsx'
import { notify } from './notices.tsx'
import { needsLogin, server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.departure

interface Asked {
  readonly peer: string
  readonly name: string
  readonly onClose: () => void
}

/** A request that is aborted when its dialog is closed. The abort is not shown as an error. */
function useWork(onClose: () => void) {
  const [control] = useState(() => new AbortController())
  const { signal } = control
  return {
    signal,
    close: () => {
      control.abort()
      onClose()
    },
    run: (work: () => Promise<void>) => () =>
      work().catch((err: unknown) => {
        if (!signal.aborted) throw err
      }),
  }
}

/** Says what happens to the pins of a peer, before anything is done. */
const Plan = ({ peer }: { peer: string }) => {
  const [plan, setPlan] = useState<PeerDrain | string>(t.planPending)
  const isOut = needsLogin.value
  useEffect(() => {
    if (isOut) return
    const control = new AbortController()
    const ask = async () => {
      for await (const told of server.peerDrain(peer, { isDryRun: true, signal: control.signal })) setPlan(told)
    }
    ask().catch((err: unknown) => control.signal.aborted || setPlan(errorText(err)))
    return () => control.abort()
  }, [peer, isOut])
  return (
    <p class="plan" role="status">
      {typeof plan === 'string' ? plan : planText(plan)}
    </p>
  )
}

const planText = ({ pending, short, why, everywhere }: PeerDrain): string =>
  [t.plan(pending), everywhere > 0 && t.everywhere(everywhere), short > 0 && t.short(short, why)]
    .filter(Boolean)
    .join(' ')

const Force = ({ text, isForced, onChange }: { text: string; isForced: boolean; onChange: (is: boolean) => void }) => (
  <label class="tick">
    <input type="checkbox" checked={isForced} onChange={(event) => onChange(event.currentTarget.checked)} />
    {text}
  </label>
)

const progressText = ({ moved, pending, short, why }: Omit<PeerDrain, 'everywhere'>): string =>
  `${t.moving(moved, pending)}${short > 0 ? ` ${t.short(short, why)}` : ''}`

/** Gives the pins of a peer to others, and shows how far that is. The peer stays a member. */
export const Drain = ({ peer, name, onClose }: Asked) => {
  const [progress, setProgress] = useState<PeerDrain | undefined>(undefined)
  const [isForced, setForced] = useState(false)
  const [isDone, setDone] = useState(false)
  const { signal, close, run } = useWork(onClose)
  const drain = run(async () => {
    for await (const told of server.peerDrain(peer, { isForced, signal })) setProgress(told)
    setDone(true)
    notify({ text: t.drained(name) })
  })
  return (
    <Dialog title={t.drainTitle(name)} onClose={close}>
      <p>{t.drainText}</p>
      {progress === undefined ? (
        <Plan peer={peer} />
      ) : (
        <p class="plan" role="status">
          {isDone && t.drained(name)} {progressText(progress)}
        </p>
      )}
      {!isDone && <Force text={t.forceDrain} isForced={isForced} onChange={setForced} />}
      <footer>
        <button type="button" class="button" onClick={close}>
          {isDone ? texts.close : texts.cancel}
        </button>
        {!isDone && (
          <ActionButton kind="main" run={drain}>
            {t.drain}
          </ActionButton>
        )}
      </footer>
    </Dialog>
  )
}

/** Removes a peer, and shows how its pins move to others. Closing the window ends the request, and so the removal. */
export const Removal = ({ peer, name, isAway, onClose }: Asked & { isAway: boolean }) => {
  const [progress, setProgress] = useState<PeerRemoval | undefined>(undefined)
  const [isForced, setForced] = useState(false)
  const { signal, close, run } = useWork(onClose)
  const remove = run(async () => {
    for await (const told of server.peerRemoval(peer, { isForced, signal })) {
      setProgress(told)
      if (told.isRemoved) notify({ text: t.removed(name) })
    }
  })
  return (
    <Dialog title={t.removeTitle(name)} onClose={close}>
      <p>{isAway ? t.removeAway : t.removeText}</p>
      {progress === undefined ? (
        <Plan peer={peer} />
      ) : (
        <p class="plan" role="status">
          {progress.isRemoved && t.removed(name)} {progressText(progress)}
        </p>
      )}
      {!progress?.isRemoved && <Force text={t.force} isForced={isForced} onChange={setForced} />}
      <footer>
        <button type="button" class="button" onClick={close}>
          {progress?.isRemoved ? texts.close : texts.cancel}
        </button>
        {!progress?.isRemoved && (
          <ActionButton kind="danger" run={remove}>
            {t.remove}
          </ActionButton>
        )}
      </footer>
    </Dialog>
  )
}
