import {
  type ClusterOverview,
  contentPath,
  errorText,
  millisOf,
  nanosOf,
  ownPinOf,
  type Pin,
  type PinOptions,
} from '@cluster/interface'
import { useEffect, useRef, useState } from 'preact/hooks'
import { accountTexts } from './accounts/texts.ts'
import { ActionButton, Dialog, Field } from './controls.tsx'
import { peerName, short } from './format.ts'
import { notify } from './notices.tsx'
import { optionsOf } from './pin-actions.ts'
import { go, to } from './route.ts'
import { needsLogin, server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.form
/** Debounce delay for the allocation preview. */
const DEBOUNCE_MS = 400

interface FormValues {
  readonly content: string
  readonly name: string
  readonly replication: 'default' | 'all' | 'some'
  readonly min: string
  readonly max: string
  readonly expires: string
  readonly metadata: string
  readonly origins: string
}

const EMPTY: FormValues = {
  ...{ content: '', name: '', replication: 'default', min: '2', max: '3' },
  ...{ expires: '', metadata: '', origins: '' },
}

const valuesOf = (pin: Pin): FormValues => ({
  content: pin.cid,
  name: pin.name,
  replication: pin.replicationFactorMin < 0 ? 'all' : 'some',
  min: String(Math.max(1, pin.replicationFactorMin)),
  max: String(Math.max(1, pin.replicationFactorMax)),
  expires: pin.expireAt === undefined ? '' : localTime(millisOf(pin.expireAt)),
  metadata: Object.entries(pin.metadata)
    .map((pair) => pair.join('='))
    .join('\n'),
  origins: pin.origins.join('\n'),
})

/** Formats a time for an input field: in the time zone of the browser, without an offset. */
const localTime = (time: number): string =>
  new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 16)

const FACTORS = { default: 0, all: -1 } as const

function optionsIn(values: FormValues, before: Pin | undefined): Partial<PinOptions> {
  const { name, replication, min, max, expires, metadata } = values
  const [factorMin, factorMax] =
    replication === 'some' ? [Number(min), Number(max)] : [FACTORS[replication], FACTORS[replication]]
  const pairs = metadata.split('\n').flatMap((line) => {
    const [, key = '', value = ''] = /^\s*([^=]+?)\s*=(.*)$/.exec(line) ?? []
    return key === '' ? [] : [[key, value] as const]
  })
  const { expireAt: _, ...kept } = before === undefined ? { expireAt: undefined } : optionsOf(before)
  return {
    ...kept,
    name: name.trim(),
    replicationFactorMin: factorMin,
    replicationFactorMax: Math.max(factorMin, factorMax),
    metadata: Object.fromEntries(pairs),
    origins: values.origins.split(/\s+/).filter(Boolean),
    ...(expires !== '' && { expireAt: nanosOf(new Date(expires).getTime()) }),
  }
}

/** Parses the user's input: a CID, a path, or a gateway URL. */
export function contentIn(text: string): { cid: string } | { path: string } | undefined {
  const path = text.trim() === '' ? undefined : contentPath(text)
  const cid = /^\/ipfs\/([^/]+)\/?$/.exec(path ?? '')?.[1]
  return cid !== undefined ? { cid } : path === undefined ? undefined : { path }
}

type Plan = { readonly pin: Pin } | { readonly error: string } | undefined

/** Requests a dry run for the form's current values, debounced. */
function usePlan(values: FormValues, before: Pin | undefined): Plan {
  const [plan, setPlan] = useState<Plan>(undefined)
  const planned = useRef(values.content)
  const isLoggedOut = needsLogin.value
  useEffect(() => {
    const content = contentIn(values.content)
    // Clear the allocation preview only when the CID or path changes. For other edits, keep it until the new preview
    // arrives: clearing it disables the submit button, so a click right after typing would be lost.
    if (planned.current !== values.content) setPlan(undefined)
    planned.current = values.content
    if (content === undefined || isLoggedOut) return
    const control = new AbortController()
    const { signal } = control
    const request = async () => {
      const options = optionsIn(values, before)
      try {
        const pin =
          'cid' in content
            ? await server.pinDryRun(content.cid, options, { signal })
            : await server.pinPathDryRun(content.path, options, { signal })
        setPlan({ pin })
      } catch (err) {
        if (!signal.aborted) setPlan({ error: errorText(err) })
      }
    }
    const timer = setTimeout(request, DEBOUNCE_MS)
    return () => {
      clearTimeout(timer)
      control.abort()
    }
  }, [values, before, isLoggedOut])
  return plan
}

const PlanText = ({ plan, hasContent, overview }: { plan: Plan; hasContent: boolean; overview: ClusterOverview }) => {
  if (plan === undefined) return <p class="plan">{hasContent ? t.planPending : t.planNone}</p>
  if ('error' in plan) return <p class="plan bad">{plan.error}</p>
  const { allocations } = plan.pin
  const nameOf = (peer: string) => peerName(peer, overview.peers.find((each) => each.peer === peer)?.peername ?? '')
  return <p class="plan">{allocations.length === 0 ? t.planAll : t.plan(allocations.map(nameOf).sort().join(', '))}</p>
}

/** Whether two versions of a pin have equal values in all fields. */
const isSame = (a: Pin, b: Pin): boolean => JSON.stringify(a, asText) === JSON.stringify(b, asText)
const asText = (_: string, value: unknown) => (typeof value === 'bigint' ? String(value) : value)

/** The form for creating or editing a pin. It previews the pin's allocations before the user submits it. */
export const PinForm = ({ pin, overview, onClose }: { pin?: Pin; overview: ClusterOverview; onClose: () => void }) => {
  // The form keeps the pin it was opened with, to detect concurrent changes.
  const [before, setBefore] = useState(pin)
  const [values, setValues] = useState(pin === undefined ? EMPTY : valuesOf(pin))
  const [hasChanged, setChanged] = useState(false)
  const [hasMore] = useState(values.metadata + values.origins !== '')
  const plan = usePlan(values, before)
  const enter = (key: keyof FormValues) => (event: { currentTarget: { value: string } }) =>
    setValues({ ...values, [key]: event.currentTarget.value })

  const save = async () => {
    const content = contentIn(values.content)
    if (content === undefined) throw new Error(t.noContent)
    if (before !== undefined) {
      const now = ownPinOf(await server.allocation(before.cid))
      if (now === undefined) throw new Error(accountTexts.pin.onlyRequests)
      if (!isSame(now, before)) {
        setBefore(now)
        setValues(valuesOf(now))
        setChanged(true)
        return
      }
    }
    const options = optionsIn(values, before)
    const result =
      'cid' in content ? await server.pin(content.cid, options) : await server.pinPath(content.path, options)
    notify({ text: (before === undefined ? t.pinned : t.saved)(result.name || short(result.cid)) })
    onClose()
    if (before === undefined) go(to(['pins', result.cid]))
  }

  return (
    <Dialog title={before === undefined ? t.title : t.titleEdit} onClose={onClose}>
      <form onSubmit={(event) => event.preventDefault()}>
        {hasChanged && <p class="banner">{t.changed}</p>}
        {before === undefined && (
          <Field name={t.content} hint={t.contentHint}>
            <input value={values.content} onInput={enter('content')} spellcheck={false} autocomplete="off" />
          </Field>
        )}
        <Field name={t.name}>
          <input value={values.name} onInput={enter('name')} autocomplete="off" />
        </Field>
        <div class="row">
          <Field name={t.replicationFactor}>
            <select value={values.replication} onChange={enter('replication')}>
              <option value="default">{t.replicationDefault}</option>
              <option value="all">{t.replicationAll}</option>
              <option value="some">{t.replicationCustom}</option>
            </select>
          </Field>
          {values.replication === 'some' && (
            <>
              <Field name={t.min}>
                <input type="number" min="1" value={values.min} onInput={enter('min')} />
              </Field>
              <Field name={t.max}>
                <input type="number" min="1" value={values.max} onInput={enter('max')} />
              </Field>
            </>
          )}
        </div>
        <Field name={t.expires} hint={t.expiresHint}>
          <input type="datetime-local" value={values.expires} onInput={enter('expires')} />
        </Field>
        <details open={hasMore}>
          <summary>{t.more}</summary>
          <Field name={t.metadata} hint={t.metadataHint}>
            <textarea rows={2} value={values.metadata} onInput={enter('metadata')} spellcheck={false} />
          </Field>
          <Field name={t.origins} hint={t.originsHint}>
            <textarea rows={2} value={values.origins} onInput={enter('origins')} spellcheck={false} />
          </Field>
        </details>
        <PlanText plan={plan} hasContent={contentIn(values.content) !== undefined} overview={overview} />
        <footer>
          <button type="button" class="button" onClick={onClose}>
            {texts.cancel}
          </button>
          <ActionButton kind="main" run={save} disabled={plan === undefined || 'error' in plan}>
            {before === undefined ? t.pin : t.save}
          </ActionButton>
        </footer>
      </form>
    </Dialog>
  )
}
