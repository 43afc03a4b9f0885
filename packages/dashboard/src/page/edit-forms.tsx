import { useState } from 'preact/hooks'
import { Field } from './controls.tsx'
import { FormDialog, textIn } from './form-dialog.tsx'
import { editPins } from './pin-actions.ts'
import { entering, Metadata, PinFields, ReplicationAndExpiry } from './pin-fields.tsx'
import { pinTexts } from './pin-texts.ts'
import { type EditableOptions, editIn, NO_VALUES, type PinValues, valuesOf } from './pin-values.ts'
import type { Choice } from './selection.ts'
import { texts } from './texts.ts'

const t = pinTexts.edit

function useEdit(initial: PinValues) {
  // Compare with what the form opened with, so that saving does not revert another user's change.
  const [shown] = useState(initial)
  const [values, setValues] = useState(initial)
  const onChange = (changes: Partial<PinValues>) => setValues((old) => ({ ...old, ...changes }))
  return { fields: { values, onChange }, edit: () => editIn(values, shown) }
}

/** `hasVersions` tells whether the CID is a version of any name. */
export const EditPin = (props: {
  choice: Choice
  options: EditableOptions
  hasVersions: boolean
  onClose: () => void
}) => {
  const { choice, options, hasVersions, onClose } = props
  const { fields, edit } = useEdit(valuesOf(options))
  const save = async () => editPins([choice], edit())
  return (
    <FormDialog title={t.title} action={texts.form.save} run={save} onClose={onClose}>
      <PinFields {...fields} nameHint={hasVersions ? t.renamesAll : ''}>
        <Field name={t.fileName} hint={t.fileNameHint}>
          <input
            value={fields.values.fileName}
            placeholder={fields.values.name}
            onInput={entering(fields.onChange)('fileName')}
            autocomplete="off"
          />
        </Field>
      </PinFields>
    </FormDialog>
  )
}

/** The pins of a selection differ, so an empty field changes nothing, and removals have fields of their own. */
export const EditSelection = ({ choices, onClose }: { choices: readonly Choice[]; onClose: () => void }) => {
  const { fields, edit } = useEdit({ ...NO_VALUES, replication: 'keep' })
  const save = async (entered: FormData) => {
    const changes = edit()
    const removed = textIn(entered, 'removed')
      .split(/\r?\n/)
      .filter(Boolean)
      .map((key) => [key, null] as const)
    await editPins(choices, {
      ...changes,
      // A stray space must not erase every name.
      name: changes.name || undefined,
      expireAt: entered.has('permanent') ? null : (changes.expireAt ?? undefined),
      ...(removed.length > 0 && { metadata: { ...Object.fromEntries(removed), ...changes.metadata } }),
    })
  }
  return (
    <FormDialog title={t.titleOf(choices.length)} action={texts.form.save} run={save} onClose={onClose}>
      <Field name={texts.form.name} hint={`${t.keepHint}. ${t.renamesAll}`}>
        <input value={fields.values.name} onInput={entering(fields.onChange)('name')} autocomplete="off" />
      </Field>
      <ReplicationAndExpiry {...fields} canKeep />
      <label class="tick">
        <input type="checkbox" name="permanent" disabled={/^\d/.test(fields.values.expires)} />
        {t.removeExpiry}
      </label>
      <details>
        <summary>{t.metadata}</summary>
        <Metadata {...fields} />
        <Field name={t.removeKeys} hint={t.removeKeysHint}>
          <textarea name="removed" rows={2} spellcheck={false} />
        </Field>
      </details>
    </FormDialog>
  )
}
