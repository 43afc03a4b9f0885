import { Field } from './controls.tsx'
import { FormDialog, textIn } from './form-dialog.tsx'
import { contentIn, lookUp } from './look-up.ts'
import { notify } from './notices.tsx'
import { nameOf } from './pin-actions.ts'
import { pinTexts } from './pin-texts.ts'
import { go, to } from './route.ts'
import { server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.version

/** Pins another CID on the same peers and with the same options, so that IPFS fetches only what differs. */
export const VersionForm = ({ cid, onClose }: { cid: string; onClose: () => void }) => {
  const save = async (entered: FormData) => {
    const content = contentIn(textIn(entered, 'content'))
    if (content === undefined) throw new Error(texts.form.noContent)
    const { cid: next, existing } = await lookUp(content)
    const pin = existing ?? (await server.pin(next, { pinUpdate: cid }))
    notify({ text: existing ? pinTexts.form.exists(nameOf(existing), existing.expireAt) : t.done })
    go(to(['pins', pin.cid]))
  }
  return (
    <FormDialog title={t.title} action={texts.form.pin} run={save} onClose={onClose}>
      <p>{t.text}</p>
      <Field name={texts.form.content} hint={texts.form.contentHint}>
        <input name="content" required spellcheck={false} autocomplete="off" />
      </Field>
    </FormDialog>
  )
}
