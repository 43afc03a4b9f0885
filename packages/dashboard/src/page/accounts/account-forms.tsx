import { type Account, errorText, QUOTA_NAMES, type Quota, REQUEST_STATUSES } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { useState } from 'preact/hooks'
import { Field } from '../controls.tsx'
import { FormDialog, textIn } from '../form-dialog.tsx'
import { notify } from '../notices.tsx'
import { undoAction } from '../pin-actions.ts'
import { go, to } from '../route.ts'
import { server } from '../server.ts'
import { sentence } from '../texts.ts'
import { viewer } from '../viewer.ts'
import { limitText, quotaChangeOf } from './quota.ts'
import { accountTexts } from './texts.ts'

const { accounts: t, quota: q, suspension: s } = accountTexts

const QuotaFields = ({ quota }: { quota: Quota }) => (
  <div class="quota-fields">
    {QUOTA_NAMES.map((name) => (
      <Field key={name} name={q.names[name]} hint={q.hints[name]}>
        <input
          name={name}
          defaultValue={limitText(quota, name)}
          placeholder={q.unlimited}
          inputMode={name === 'bytes' ? 'text' : 'numeric'}
          autocomplete="off"
        />
      </Field>
    ))}
  </div>
)

const refusalOf = (err: unknown): string => {
  const why = sentence(errorText(err))
  return err instanceof RestError && err.code === 'ACCOUNTS_UNSUPPORTED' ? t.unsupported(why) : why
}

export const CreateAccount = ({ onClose }: { onClose: () => void }) => {
  const create = async (entered: FormData) => {
    const limits = Object.entries(quotaChangeOf({}, (name) => textIn(entered, name)))
    const { name } = await server.createAccount(textIn(entered, 'name'), Object.fromEntries(limits))
    go(to(['accounts', name]))
  }
  return (
    <FormDialog title={t.create} action={t.create} run={create} describe={refusalOf} onClose={onClose}>
      {!viewer.value?.areAccountsEnabled && <p class="banner">{t.first}</p>}
      {viewer.value?.user === '' && <p>{t.needsLogin}</p>}
      <Field name={t.name}>
        <input name="name" required autocomplete="off" autocapitalize="none" spellcheck={false} />
      </Field>
      <QuotaFields quota={{}} />
    </FormDialog>
  )
}

export const EditQuota = ({ account, onClose }: { account: Account; onClose: () => void }) => {
  // Polling replaces `account`, but edits are relative to what the form was opened with.
  const [shown] = useState(account.quota)
  const save = async (entered: FormData) => {
    const change = quotaChangeOf(shown, (name) => textIn(entered, name))
    if (Object.keys(change).length > 0) await server.setQuota(account.name, change)
  }
  return (
    <FormDialog title={q.editTitle(account.name)} action={q.save} run={save} onClose={onClose}>
      <p>{q.editText}</p>
      <QuotaFields quota={shown} />
    </FormDialog>
  )
}

export const SuspendAccount = ({ name, onClose }: { name: string; onClose: () => void }) => (
  <FormDialog
    title={s.suspendTitle(name)}
    action={s.suspend}
    kind="danger"
    run={() => server.suspendAccount(name)}
    onClose={onClose}
  >
    <p>{s.suspendText}</p>
  </FormDialog>
)

export const RemoveAccount = ({ account: { name, usage }, onClose }: { account: Account; onClose: () => void }) => {
  const remove = async (entered: FormData) => {
    const { operation } = await server.removeAccount(name, { isForced: entered.has('force') })
    notify({ text: t.removed(name), ...undoAction(operation, () => t.restored(name)) })
    go(to(['accounts']))
  }
  const requests = REQUEST_STATUSES.reduce((sum, status) => sum + usage[status], 0)
  return (
    <FormDialog title={t.removeTitle(name)} action={t.remove} kind="danger" run={remove} onClose={onClose}>
      <p>{t.removeText}</p>
      {requests > 0 && (
        <label class="tick">
          <input type="checkbox" name="force" required />
          {t.force(requests)}
        </label>
      )}
    </FormDialog>
  )
}
