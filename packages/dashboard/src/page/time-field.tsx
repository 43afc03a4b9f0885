import { useState } from 'preact/hooks'
import { Field } from './controls.tsx'
import { texts } from './texts.ts'

interface Labels {
  readonly label: string
  readonly hint: string
}

/** A date with an optional time, as text for `parseLocalTime`. A `datetime-local` input refuses a date alone. */
export const TimeField = (props: Labels & { value: string; onChange: (value: string) => void }) => {
  const [date = '', time = ''] = props.value.split('T')
  const set = (day: string, at: string) => props.onChange(at === '' ? day : `${day}T${at}`)
  return (
    <div class="row">
      <Field name={props.label} hint={props.hint}>
        <input type="date" max="9999-12-31" value={date} onInput={(event) => set(event.currentTarget.value, time)} />
      </Field>
      <Field name={texts.form.time} hint={texts.form.timeHint}>
        <input
          type="time"
          value={time}
          disabled={date === ''}
          onInput={(event) => set(date, event.currentTarget.value)}
        />
      </Field>
    </div>
  )
}

/** A `TimeField` for a `FormDialog`, which `timeIn` reads. */
export const FormTimeField = ({ name, ...labels }: Labels & { name: string }) => {
  const [value, setValue] = useState('')
  return (
    <>
      <TimeField {...labels} value={value} onChange={setValue} />
      <input type="hidden" name={name} value={value} />
    </>
  )
}
