import {
  type ClusterOverview,
  contentPath,
  errorText,
  millisOf,
  nanosOf,
  type Pin,
  type PinOptions,
} from '@cluster/interface'
import { useEffect, useRef, useState } from 'preact/hooks'
import { ActionButton, Dialog, Field } from './controls.tsx'
import { peerName, short } from './format.ts'
import { notify } from './notices.tsx'
import { optionsOf } from './pin-actions.ts'
import { go, to } from './route.ts'
import { needsLogin, server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.form
/** The plan is asked for when nothing was typed for so long. */
const PAUSE_MS = 400

interface Entries {
  readonly content: string
  readonly name: string
  readonly copies: 'default' | 'all' | 'some'
  readonly min: string
  readonly max: string
  readonly expires: string
  readonly metadata: string
  readonly origins: string
}

const EMPTY: Entries = {
  ...{ content: '', name: '', copies: 'default', min: '2', max: '3' },
  ...{ expires: '', metadata: '', origins: '' },
}

const entriesOf = (pin: Pin): Entries => ({
  content: pin.cid,
  name: pin.name,
  copies: pin.replicationFactorMin < 0 ? 'all' : 'some',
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

function optionsIn(entries: Entries, before: Pin | undefined): Partial<PinOptions> {
  const { name, copies, min, max, expires, metadata } = entries
  const [least, most] = copies === 'some' ? [Number(min), Number(max)] : [FACTORS[copies], FACTORS[copies]]
  const pairs = metadata.split('\n').flatMap((line) => {
    const [, key = '', value = ''] = /^\s*([^=]+?)\s*=(.*)$/.exec(line) ?? []
    return key === '' ? [] : [[key, value] as const]
  })
  const { expireAt: _, ...kept } = before === undefined ? { expireAt: undefined } : optionsOf(before)
  return {
    ...kept,
    name: name.trim(),
    replicationFactorMin: least,
    replicationFactorMax: Math.max(least, most),
    metadata: Object.fromEntries(pairs),
    origins: entries.origins.split(/\s+/).filter(Boolean),
    ...(expires !== '' && { expireAt: nanosOf(new Date(expires).getTime()) }),
  }
}

/** Reads the input of the user: a CID, a path, or the URL of a gateway. */
function contentIn(text: string): { cid: string } | { path: string } | undefined {
  const path = text.trim() === '' ? undefined : contentPath(text)
  const cid = /^\/ipfs\/([^/]+)\/?$/.exec(path ?? '')?.[1]
  return cid !== undefined ? { cid } : path === undefined ? undefined : { path }
}

type Plan = { readonly pin: Pin } | { readonly error: string } | undefined

/** Requests the plan for the entries of the form, a moment after the last change. */
function usePlan(entries: Entries, before: Pin | undefined): Plan {
  const [plan, setPlan] = useState<Plan>(undefined)
  const planned = useRef(entries.content)
  const isOut = needsLogin.value
  useEffect(() => {
    const content = contentIn(entries.content)
    // For the same content the last plan stays until the next plan comes. Otherwise a click right after typing would be
    // lost.
    if (planned.current !== entries.content) setPlan(undefined)
    planned.current = entries.content
    if (content === undefined || isOut) return
    const control = new AbortController()
    const { signal } = control
    const ask = async () => {
      const options = optionsIn(entries, before)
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
    const timer = setTimeout(ask, PAUSE_MS)
    return () => {
      clearTimeout(timer)
      control.abort()
    }
  }, [entries, before, isOut])
  return plan
}

const PlanText = ({ plan, isAsked, overview }: { plan: Plan; isAsked: boolean; overview: ClusterOverview }) => {
  if (plan === undefined) return <p class="plan">{isAsked ? t.planPending : t.planNone}</p>
  if ('error' in plan) return <p class="plan bad">{plan.error}</p>
  const { allocations } = plan.pin
  const nameOf = (peer: string) => peerName(peer, overview.peers.find((each) => each.peer === peer)?.peername ?? '')
  return <p class="plan">{allocations.length === 0 ? t.planAll : t.plan(allocations.map(nameOf).sort().join(', '))}</p>
}

/** Whether two reads of a pin have the same fields. */
const isSame = (a: Pin, b: Pin): boolean => JSON.stringify(a, asText) === JSON.stringify(b, asText)
const asText = (_: string, value: unknown) => (typeof value === 'bigint' ? String(value) : value)

/** The form that creates or changes a pin. It shows the planned result first. */
export const PinForm = ({ pin, overview, onClose }: { pin?: Pin; overview: ClusterOverview; onClose: () => void }) => {
  // The pin may change while the form is open. To notice that, the form keeps the pin that it began with.
  const [before, setBefore] = useState(pin)
  const [entries, setEntries] = useState(pin === undefined ? EMPTY : entriesOf(pin))
  const [hasChanged, setChanged] = useState(false)
  const [hasMore] = useState(entries.metadata + entries.origins !== '')
  const plan = usePlan(entries, before)
  const enter = (key: keyof Entries) => (event: { currentTarget: { value: string } }) =>
    setEntries({ ...entries, [key]: event.currentTarget.value })

  const save = async () => {
    const content = contentIn(entries.content)
    if (content === undefined) throw new Error(t.noContent)
    if (before !== undefined) {
      const now = await server.allocation(before.cid)
      if (!isSame(now, before)) {
        setBefore(now)
        setEntries(entriesOf(now))
        setChanged(true)
        return
      }
    }
    const options = optionsIn(entries, before)
    const made = 'cid' in content ? await server.pin(content.cid, options) : await server.pinPath(content.path, options)
    notify({ text: (before === undefined ? t.pinned : t.saved)(made.name || short(made.cid)) })
    onClose()
    if (before === undefined) go(to(['pins', made.cid]))
  }

  return (
    <Dialog title={before === undefined ? t.title : t.titleChange} onClose={onClose}>
      <form onSubmit={(event) => event.preventDefault()}>
        {hasChanged && <p class="banner">{t.changed}</p>}
        {before === undefined && (
          <Field name={t.content} hint={t.contentHint}>
            <input value={entries.content} onInput={enter('content')} spellcheck={false} autocomplete="off" />
          </Field>
        )}
        <Field name={t.name}>
          <input value={entries.name} onInput={enter('name')} autocomplete="off" />
        </Field>
        <div class="row">
          <Field name={t.copies}>
            <select value={entries.copies} onChange={enter('copies')}>
              <option value="default">{t.copiesDefault}</option>
              <option value="all">{t.copiesAll}</option>
              <option value="some">{t.copiesSome}</option>
            </select>
          </Field>
          {entries.copies === 'some' && (
            <>
              <Field name={t.min}>
                <input type="number" min="1" value={entries.min} onInput={enter('min')} />
              </Field>
              <Field name={t.max}>
                <input type="number" min="1" value={entries.max} onInput={enter('max')} />
              </Field>
            </>
          )}
        </div>
        <Field name={t.expires} hint={t.expiresHint}>
          <input type="datetime-local" value={entries.expires} onInput={enter('expires')} />
        </Field>
        <details open={hasMore}>
          <summary>{t.more}</summary>
          <Field name={t.metadata} hint={t.metadataHint}>
            <textarea rows={2} value={entries.metadata} onInput={enter('metadata')} spellcheck={false} />
          </Field>
          <Field name={t.origins} hint={t.originsHint}>
            <textarea rows={2} value={entries.origins} onInput={enter('origins')} spellcheck={false} />
          </Field>
        </details>
        <PlanText plan={plan} isAsked={contentIn(entries.content) !== undefined} overview={overview} />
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
