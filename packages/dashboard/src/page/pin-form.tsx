import type { ClusterOverview, Pin } from '@cluster/interface'
import { useEffect, useRef, useState } from 'preact/hooks'
import { peerNameIn } from '../format.ts'
import { Dialog, Field } from './controls.tsx'
import { ErrorMessage } from './error-message.tsx'
import { contentIn, lookUp } from './look-up.ts'
import { notify } from './notices.tsx'
import { nameOf } from './pin-actions.ts'
import { PinFields } from './pin-fields.tsx'
import { pinTexts } from './pin-texts.ts'
import { NO_VALUES, optionsIn, type PinValues } from './pin-values.ts'
import { go, to } from './route.ts'
import { needsLogin, server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.form
/** Debounce delay for the allocation preview. */
const DEBOUNCE_MS = 400

type Plan = { readonly pin: Pin } | { readonly existing: Pin } | { readonly error: unknown } | undefined

/** Requests a dry run for the form's current values, debounced. */
function usePlan(text: string, values: PinValues) {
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
        const { cid, existing } = await lookUp(content, { signal })
        setPlan(existing ? { existing } : { pin: await server.pinDryRun(cid, optionsIn(values), { signal }) })
      } catch (error) {
        if (!signal.aborted) setPlan({ error })
      }
    }
    const timer = setTimeout(request, DEBOUNCE_MS)
    return () => {
      clearTimeout(timer)
      control.abort()
    }
  }, [text, values, isLoggedOut])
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
  const names = plan.pin.allocations.map((peer) => peerNameIn(overview, peer))
  return <p class="plan">{names.length === 0 ? t.planAll : t.plan(names.sort().join(', '))}</p>
}

/** The form for a new pin. It previews the pin's allocations before the user submits it. */
export const PinForm = ({ overview, onClose }: { overview: ClusterOverview; onClose: () => void }) => {
  const [text, setText] = useState('')
  const [values, setValues] = useState(NO_VALUES)
  const [isBusy, setBusy] = useState(false)
  const [plan, setPlan] = usePlan(text, values)
  const content = contentIn(text)

  const save = async () => {
    if (content === undefined) throw new Error(t.noContent)
    const { cid, existing } = await lookUp(content)
    if (existing) return setPlan({ existing })
    const result = await server.pin(cid, optionsIn(values))
    notify({ text: t.pinned(nameOf(result)) })
    onClose()
    go(to(['pins', result.cid]))
  }
  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    if (isBusy) return
    setBusy(true)
    await save().catch((error: unknown) => setPlan({ error }))
    setBusy(false)
  }

  return (
    <Dialog title={t.title} onClose={onClose}>
      <form onSubmit={submit}>
        <Field name={t.content} hint={t.contentHint}>
          <input
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
            spellcheck={false}
            autocomplete="off"
          />
        </Field>
        <PinFields values={values} onChange={(changes) => setValues((old) => ({ ...old, ...changes }))} />
        <PlanText plan={plan} hasContent={content !== undefined} overview={overview} />
        <footer>
          <button type="button" class="button" onClick={onClose}>
            {texts.cancel}
          </button>
          <button type="submit" class="button main" aria-busy={isBusy} disabled={plan && 'existing' in plan}>
            {t.pin}
          </button>
        </footer>
      </form>
    </Dialog>
  )
}
