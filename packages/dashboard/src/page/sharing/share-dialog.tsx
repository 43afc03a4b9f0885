import type { GatewayInfo, Share } from '@cluster/interface'
import { cidUrl, RestError, shareArchiveUrl, shareUrl } from '@cluster/rest-api/client'
import { useState } from 'preact/hooks'
import { Icon } from '../components.tsx'
import { ipfsPath } from '../content-path.ts'
import { ActionButton, Dialog, Field } from '../controls.tsx'
import { ErrorMessage } from '../error-message.tsx'
import { textIn } from '../form-dialog.tsx'
import { gatewayUse } from '../gateway-use.ts'
import { useOnce } from '../once.ts'
import { pinTexts } from '../pin-texts.ts'
import { server } from '../server.ts'
import { sentence } from '../texts.ts'
import { may } from '../viewer.ts'
import { createShare, type Shared, shareOf } from './create.ts'
import { expiryText, PublicUrl, stopShare, titleOf } from './parts.tsx'
import { shareTexts as t } from './texts.ts'

const HOUR_MS = 3_600_000
const HOURS: Readonly<Record<string, number>> = { hour: 1, day: 24, week: 7 * 24, month: 30 * 24 }

interface Shareable {
  readonly gateway: GatewayInfo
  readonly isFolder: boolean
  readonly share: Share | undefined
}

/** Returns a text if the content cannot be shared. */
async function load(content: Shared, signal: AbortSignal): Promise<Shareable | string> {
  const { cid } = content
  const gateway = await server.gateway({ signal })
  const use = gatewayUse(gateway, new URL(location.href))
  if (use !== 'link' && use !== 'frame') return pinTexts.gateway.unusable[use](gateway.url ?? '')
  if (cidUrl(gateway, cid) === undefined) return t.noLinks
  const [isFolder, share] = await Promise.all([content.isFolder ?? isFolderAt(cid, signal), shareOf(content, signal)])
  return { gateway, isFolder, share }
}

async function isFolderAt(cid: string, signal: AbortSignal): Promise<boolean> {
  for await (const { isFolder } of server.folder(ipfsPath([cid]), { signal, includesSelf: true })) return isFolder
  return false
}

const Links = ({ content, gateway, isFolder, share }: Shareable & { content: Shared }) => (
  <>
    <dl class="share-links">
      <dt>{t.link}</dt>
      <dd>
        <PublicUrl url={shareUrl(gateway, content, !isFolder) ?? ''} />
      </dd>
      {isFolder && (
        <>
          <dt>{t.archive}</dt>
          <dd>
            <PublicUrl url={shareArchiveUrl(gateway, content) ?? ''} />
          </dd>
        </>
      )}
      {gateway.isPublishedOnly && (
        <>
          <dt>{t.expires}</dt>
          <dd>{expiryText(share?.expiresAt)}</dd>
        </>
      )}
    </dl>
    {!gateway.isPublishedOnly && <p class="banner">{t.servesAll}</p>}
  </>
)

const Choices = ({ canExpire, hasHidden, isEntry }: Record<'canExpire' | 'hasHidden' | 'isEntry', boolean>) => (
  <>
    <p>
      {t.intro} {isEntry && t.ownPin}
    </p>
    {canExpire && (
      <Field name={t.expiry}>
        <select name="expiry">
          {Object.entries(t.expiries).map(([value, text]) => (
            <option key={value} value={value}>
              {text}
            </option>
          ))}
        </select>
      </Field>
    )}
    {hasHidden && (
      <label class="share-consent">
        <input type="checkbox" name="hidden" required />
        {t.hidden}
      </label>
    )}
  </>
)

function termsIn(entered: FormData) {
  const hours = HOURS[textIn(entered, 'expiry')]
  const expiresAt = hours === undefined ? undefined : Date.now() + hours * HOUR_MS
  return { expiresAt, allowsHidden: entered.has('hidden') }
}

/** The user must see the entries that the peer names. The checkbox takes the place of its advice about hidden ones. */
function refusalOf(error: unknown): string | undefined {
  if (!(error instanceof RestError)) return undefined
  const text = sentence(error.message.replace(/^.*?nothing was published: \S+/, 'this'))
  if (error.code === 'HIDDEN_ENTRIES') return text.replace(/ Fix: leave them out.*$/, '')
  return error.code === 'PUBLISH_REFUSED' ? text : undefined
}

const ShareForm = ({ content, onClose, ...loaded }: Shareable & { content: Shared; onClose: () => void }) => {
  const [share, setShare] = useState(loaded.share)
  const [error, setError] = useState<unknown>(undefined)
  const [isBusy, setBusy] = useState(false)
  const { isPublishedOnly = false } = loaded.gateway
  const isNew = share === undefined
  const hasHidden = error instanceof RestError && error.code === 'HIDDEN_ENTRIES'
  const submit = async (event: SubmitEvent & { currentTarget: HTMLFormElement }) => {
    event.preventDefault()
    if (isBusy) return
    if (!isNew) return onClose()
    setBusy(true)
    setError(undefined)
    await createShare(content, termsIn(new FormData(event.currentTarget))).then(setShare, setError)
    setBusy(false)
  }
  return (
    <form onSubmit={submit}>
      {isNew ? (
        <Choices canExpire={isPublishedOnly} hasHidden={hasHidden} isEntry={content.within !== undefined} />
      ) : (
        <Links {...loaded} content={content} share={share} />
      )}
      {error !== undefined && <ErrorMessage class="plan bad" role="alert" summary={refusalOf(error)} error={error} />}
      <footer>
        {isPublishedOnly && share !== undefined && (
          <ActionButton kind="danger" run={() => stopShare(share).then(onClose, setError)}>
            {t.stop}
          </ActionButton>
        )}
        <button type="submit" class="button main" aria-busy={isBusy}>
          {isNew ? t.create : t.done}
        </button>
      </footer>
    </form>
  )
}

export const mayShare = (): boolean => may('read') && may('pin') && may('unpin')

export const ShareDialog = ({ content, onClose }: { content: Shared; onClose: () => void }) => {
  const { value, error } = useOnce((signal) => load(content, signal), content.cid)
  return (
    <Dialog title={t.shareOne(titleOf(content))} onClose={onClose}>
      {typeof value === 'object' ? (
        <ShareForm {...value} content={content} onClose={onClose} />
      ) : (
        <div class="share-status">
          {error !== undefined && <ErrorMessage role="alert" summary={t.checkFailed} error={error} />}
          {error === undefined && (value === undefined ? <p>{t.checking}</p> : <p role="alert">{value}</p>)}
        </div>
      )}
    </Dialog>
  )
}

/** Opens a dialog that creates the link of the content, and shows it. */
export const ShareButton = ({ onChange, ...content }: Shared & { onChange?: () => void }) => {
  const [isOpen, setOpen] = useState(false)
  if (!mayShare()) return null
  const close = () => {
    setOpen(false)
    onChange?.()
  }
  return (
    <>
      <button type="button" class="button" aria-label={t.shareOne(titleOf(content))} onClick={() => setOpen(true)}>
        <Icon name="link" />
        {t.share}
      </button>
      {isOpen && <ShareDialog content={content} onClose={close} />}
    </>
  )
}
