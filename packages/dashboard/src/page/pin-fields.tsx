import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Icon } from './components.tsx'
import { Field } from './controls.tsx'
import { pinTexts } from './pin-texts.ts'
import type { PinValues } from './pin-values.ts'
import { texts } from './texts.ts'
import { TimeField } from './time-field.tsx'

const t = texts.form

interface Props {
  readonly values: PinValues
  readonly onChange: (changes: Partial<PinValues>) => void
}

/** Returns an input handler that reports the field's text under `key`. */
export const entering =
  <T,>(onChange: (changes: Partial<T>) => void) =>
  (key: keyof T) =>
  (event: { currentTarget: { value: string } }) =>
    onChange({ [key]: event.currentTarget.value } as Partial<T>)

/** With `canKeep`, the fields can leave the options of several pins as they are. */
export const ReplicationAndExpiry = ({ values, onChange, canKeep }: Props & { canKeep?: boolean }) => {
  const enter = entering(onChange)
  return (
    <>
      <div class="row replication">
        <Field name={t.replicationFactor}>
          <select value={values.replication} onChange={enter('replication')}>
            {canKeep && <option value="keep">{pinTexts.edit.keep}</option>}
            <option value="default">{t.replicationDefault}</option>
            <option value="all">{t.replicationAll}</option>
            <option value="some">{t.replicationCustom}</option>
          </select>
        </Field>
        {values.replication === 'some' &&
          (['min', 'max'] as const).map((key) => (
            <Field key={key} name={t[key]}>
              <input type="number" min="1" required value={values[key]} onInput={enter(key)} />
            </Field>
          ))}
      </div>
      <TimeField
        label={t.expires}
        hint={canKeep ? pinTexts.edit.keepHint : t.expiresHint}
        value={values.expires}
        onChange={(expires) => onChange({ expires })}
      />
    </>
  )
}

/** One row for each key, so that keys and values may contain any character. The last row is always empty. */
export const Metadata = ({ values: { metadata }, onChange }: Props) => {
  const { key: keyHint, value: valueHint, keyOf, valueOf: nameOfValue, remove } = pinTexts.form
  const set = (i: number, ...rows: PinValues['metadata']) => onChange({ metadata: metadata.toSpliced(i, 1, ...rows) })
  return (
    <fieldset class="metadata">
      <legend>{t.metadata}</legend>
      {[...metadata, ['', ''] as const].map(([key, value], i) => (
        <div key={i}>
          <input
            value={key}
            placeholder={keyHint}
            aria-label={keyOf(i + 1)}
            onInput={(event) => set(i, [event.currentTarget.value, value])}
            spellcheck={false}
            autocomplete="off"
          />
          <textarea
            rows={Math.min(4, value.split('\n').length)}
            value={value}
            placeholder={valueHint}
            aria-label={nameOfValue(i + 1)}
            onInput={(event) => set(i, [key, event.currentTarget.value])}
            spellcheck={false}
          />
          {i < metadata.length && (
            <button type="button" class="plain" aria-label={remove(i + 1)} onClick={() => set(i)}>
              <Icon name="close" />
            </button>
          )}
        </div>
      ))}
    </fieldset>
  )
}

/** All options of one pin. The children follow its name. */
export const PinFields = ({
  values,
  onChange,
  nameHint = '',
  children,
}: Props & { nameHint?: string; children?: ComponentChildren }) => {
  const [hasMore] = useState(values.metadata.length > 0 || values.origins !== '')
  const enter = entering(onChange)
  return (
    <>
      <Field name={t.name} hint={nameHint}>
        <input value={values.name} onInput={enter('name')} autocomplete="off" />
      </Field>
      {children}
      <ReplicationAndExpiry values={values} onChange={onChange} />
      <details open={hasMore}>
        <summary>{t.more}</summary>
        <Metadata values={values} onChange={onChange} />
        <Field name={t.origins} hint={t.originsHint}>
          <textarea rows={2} value={values.origins} onInput={enter('origins')} spellcheck={false} />
        </Field>
      </details>
    </>
  )
}
