import { type Account, errorText, nanosOf, type PinRequest, pinMarks } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { short } from '../../format.ts'
import { Content } from '../content.tsx'
import { Dialog, Field } from '../controls.tsx'
import { FormDialog, textIn, timeIn } from '../form-dialog.tsx'
import { contentIn } from '../look-up.ts'
import { notify } from '../notices.tsx'
import { pinTexts } from '../pin-texts.ts'
import { sentence, texts } from '../texts.ts'
import { FormTimeField } from '../time-field.tsx'
import { exceededText } from './quota.ts'
import { accountTexts } from './texts.ts'

const t = accountTexts.requests
const { form } = texts

export const nameOf = ({ name, cid }: Pick<PinRequest, 'name' | 'cid'>): string => name || short(cid, 14, 8)

export const CreateRequest = ({
  client,
  account,
  onClose,
}: {
  client: RestClient
  account: Account
  onClose: () => void
}) => {
  const pin = async (entered: FormData) => {
    const content = contentIn(textIn(entered, 'content'))
    if (content === undefined) throw new Error(form.noContent)
    const expiry = timeIn(entered, 'expires')
    const options = { name: textIn(entered, 'name'), ...(expiry !== undefined && { expireAt: nanosOf(expiry) }) }
    const result = await ('cid' in content ? client.pin(content.cid, options) : client.pinPath(content.path, options))
    const isKept =
      result.name !== (options.name || result.name) || (result.expireAt ?? Infinity) > (options.expireAt ?? Infinity)
    notify({ text: isKept ? pinTexts.form.exists(nameOf(result), result.expireAt) : t.requested(nameOf(result)) })
  }
  const describe = (err: unknown) =>
    (err instanceof RestError && err.code === 'QUOTA_EXCEEDED' && exceededText(account, 1)) || sentence(errorText(err))
  return (
    <FormDialog title={form.title} action={form.pin} run={pin} describe={describe} onClose={onClose}>
      <Field name={form.content} hint={form.contentHint}>
        <input name="content" required spellcheck={false} autocomplete="off" />
      </Field>
      <Field name={form.name}>
        <input name="name" autocomplete="off" />
      </Field>
      <FormTimeField name="expires" label={form.expires} hint={form.expiresHint} />
    </FormDialog>
  )
}

export const RemoveRequest = ({
  client,
  request,
  onClose,
}: {
  client: RestClient
  request: PinRequest
  onClose: () => void
}) => {
  const remove = async () => {
    await client.removeRequest(request.id)
    notify({ text: t.removed(nameOf(request)) })
  }
  return (
    <FormDialog
      title={`${t.removeOne(nameOf(request))}?`}
      action={t.remove}
      kind="danger"
      run={remove}
      onClose={onClose}
    >
      <p>{t.removeText}</p>
    </FormDialog>
  )
}

export const DownloadRequest = ({ request, onClose }: { request: PinRequest; onClose: () => void }) => (
  <Dialog title={t.downloadOne(nameOf(request))} onClose={onClose}>
    <Content cid={request.cid} name={pinMarks(request).fileName ?? request.name} account={request.account} />
  </Dialog>
)
