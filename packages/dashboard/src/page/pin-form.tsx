import type { ClusterOverview, Pin, PinOptions } from '@cluster/interface'
import { useEffect, useRef, useState } from 'preact/hooks'
import { peerName } from '../format.ts'
import { accountTexts } from './accounts/texts.ts'
import { Dialog, Field } from './controls.tsx'
import { ErrorMessage } from './error-message.tsx'
import { contentIn, lookUp } from './look-up.ts'
import { notify } from './notices.tsx'
import { nameOf } from './pin-actions.ts'
import { entering, Metadata, ReplicationAndExpiry } from './pin-fields.tsx'
import { pinTexts } from './pin-texts.ts'
import { isSame, NO_VALUES, optionsIn, type PinValues, valuesOf } from './pin-values.ts'
import { go, to } from './route.ts'
import { needsLogin, server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.form
/** Debounce delay for the allocation preview. */
const DEBOUNCE_MS = 400

type Plan = { readonly pin: Pin } | { readonly existing: Pin } | { readonly error: unknown } | undefined

/** Requests a dry run for the form's current values, debounced. */
function usePlan(text: string, values: PinValues, before: Pin | undefined) {
  const [plan, setPlan] = useState<Plan>(undefined)
  const planned = useRef(text)
  const isLoggedOut = needsLogin.value
  useEffect(() => {
    const content = contentIn(text)
    // Clear the preview only when the CID or path changes, so that it does not flicker during other edits.
    if (planned.current !== text) setPlan(undefined)
    planned.current = text
    if (content === undefined || isLoggedOut) return
    const control = new AbortController()
    const { signal } = control
    const request = async () => {
      try {
        const { cid, existing } = before ? { cid: before.cid } : await lookUp(content, { signal })
        setPlan(existing ? { existing } : { pin: await server.pinDryRun(cid, optionsIn(values, before), { signal }) })
      } catch (error) {
        if (!signal.aborted) setPlan({ error })
      }
    }
    const timer = setTimeout(request, DEBOUNCE_MS)
    return () => {
      clearTimeout(timer)
      control.abort()
    }
  }, [text, values, before, isLoggedOut])
  return [plan, setPlan] as const
}

const PlanText = ({ plan, hasContent, overview }: { plan: Plan; hasContent: boolean; overview: ClusterOverview }) => {
  if (plan === undefined) return <p class="plan">{hasContent ? t.planPending : t.planNone}</p>
  if ('error' in plan) return <ErrorMessage class="plan bad" role="alert" error={plan.error} />
  if ('existing' in plan)
    return (
      <p class="banner" role="alert">
        {pinTexts.form.exists(nameOf(plan.existing), plan.existing.expireAt)}{' '}
        <a href={to(['pins', plan.existing.cid])}>{texts.add.show}</a>
      </p>
    )
  const names = plan.pin.allocations.map((peer) =>
    peerName(peer, overview.peers.find((each) => each.peer === peer)?.peername ?? ''),
  )
  return <p class="plan">{names.length === 0 ? t.planAll : t.plan(names.sort().join(', '))}</p>
}

/** The form for creating or editing a pin. It previews the pin's allocations before the user submits it. */
export const PinForm = ({ pin, overview, onClose }: { pin?: Pin; overview: ClusterOverview; onClose: () => void }) => {
  // The form keeps the pin it was opened with, to detect concurrent changes.
  const [before, setBefore] = useState(pin)
  const [text, setText] = useState(pin?.cid ?? '')
  const [values, setValues] = useState(pin === undefined ? NO_VALUES : valuesOf(pin))
  const [hasChanged, setChanged] = useState(false)
  const [isBusy, setBusy] = useState(false)
  const [hasMore] = useState(values.metadata.length > 0 || values.origins !== '')
  const [plan, setPlan] = usePlan(text, values, before)
  const change = (changes: Partial<PinValues>) => setValues((old) => ({ ...old, ...changes }))
  const enter = entering(change)
  const content = contentIn(text)

  const write = async (cid: string, options: Partial<PinOptions>) => {
    const result = await server.pin(cid, options)
    notify({ text: (before === undefined ? t.pinned : t.saved)(nameOf(result)) })
    onClose()
    go(to(['pins', result.cid]))
  }
  const save = async () => {
    if (content === undefined) throw new Error(t.noContent)
    const { cid, existing: now } = await lookUp(content)
    if (before === undefined) return now ? setPlan({ existing: now }) : write(cid, optionsIn(values))
    if (now === undefined) throw new Error(accountTexts.pin.onlyRequests)
    if (!isSame(valuesOf(now), valuesOf(before))) {
      setBefore(now)
      setValues(valuesOf(now))
      return setChanged(true)
    }
    if (!isSame(values, valuesOf(now))) return write(cid, optionsIn(values, now))
    notify({ text: pinTexts.form.unchanged })
    onClose()
  }
  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    if (isBusy) return
    setBusy(true)
    await save().catch((error: unknown) => setPlan({ error }))
    setBusy(false)
  }

  return (
    <Dialog title={before === undefined ? t.title : t.titleEdit} onClose={onClose}>
      <form onSubmit={submit}>
        {hasChanged && <p class="banner">{t.changed}</p>}
        {before === undefined && (
          <Field name={t.content} hint={t.contentHint}>
            <input
              value={text}
              onInput={(event) => setText(event.currentTarget.value)}
              spellcheck={false}
              autocomplete="off"
            />
          </Field>
        )}
        <Field name={t.name}>
          <input value={values.name} onInput={enter('name')} autocomplete="off" />
        </Field>
        <ReplicationAndExpiry values={values} onChange={change} />
        <details open={hasMore}>
          <summary>{t.more}</summary>
          <Metadata values={values} onChange={change} />
          <Field name={t.origins} hint={t.originsHint}>
            <textarea rows={2} value={values.origins} onInput={enter('origins')} spellcheck={false} />
          </Field>
        </details>
        <PlanText plan={plan} hasContent={content !== undefined} overview={overview} />
        <footer>
          <button type="button" class="button" onClick={onClose}>
            {texts.cancel}
          </button>
          <button type="submit" class="button main" aria-busy={isBusy} disabled={plan && 'existing' in plan}>
            {before === undefined ? t.pin : t.save}
          </button>
        </footer>
      </form>
    </Dialog>
  )
}
