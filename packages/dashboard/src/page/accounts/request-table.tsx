import { dateOf } from '@cluster/accounts/versions'
import { type PinRequest, pinMarks, type RequestStatus } from '@cluster/interface'
import { ago, bytes, short } from '../../format.ts'
import { Badge, TableHead } from '../components.tsx'
import { CopyButton } from '../controls.tsx'
import { ErrorMessage } from '../error-message.tsx'
import type { Level } from '../replica-status.ts'
import { ShareButton } from '../sharing/share-dialog.tsx'
import { texts } from '../texts.ts'
import { may } from '../viewer.ts'
import { nameOf } from './request-forms.tsx'
import { accountTexts } from './texts.ts'

const t = accountTexts.requests
const { pins } = texts

const LEVELS: Readonly<Record<RequestStatus, Level>> = { queued: 'busy', pinning: 'busy', pinned: 'ok', failed: 'bad' }

export interface RequestAction {
  readonly kind: 'download' | 'remove'
  readonly request: PinRequest
}

const RequestRow = ({ request, onAction }: { request: PinRequest; onAction: (action: RequestAction) => void }) => {
  const { cid, status, error, size, expiresAt } = request
  const { fileName } = pinMarks(request)
  const button = (kind: RequestAction['kind']) => (
    <button
      type="button"
      class={kind === 'remove' ? 'button danger' : 'button'}
      aria-label={t[`${kind}One`](nameOf(request))}
      onClick={() => onAction({ kind, request })}
    >
      {t[kind]}
    </button>
  )
  return (
    <tr>
      <th scope="row">
        {request.name}
        {fileName !== undefined && fileName !== request.name && <small>{fileName}</small>}
        <small class="mono">
          {short(cid, 14, 8)} <CopyButton text={cid} name={texts.pin.copyCid} />
        </small>
        {error && <ErrorMessage class="failure" error={error} />}
        {status === 'failed' && <small>{request.isFinal ? t.final : t.retried}</small>}
      </th>
      <td>
        <Badge level={LEVELS[status]}>{t.statuses[status]}</Badge>
      </td>
      <td>
        <small>{size === undefined ? '–' : bytes(size)}</small>
      </td>
      <td>
        <small>
          {ago(dateOf(request))}
          {expiresAt !== undefined && `, ${t.expires(ago(expiresAt))}`}
        </small>
      </td>
      <td class="buttons">
        {status === 'pinned' && button('download')}
        {status === 'pinned' && (
          <ShareButton cid={cid} name={request.name} fileName={fileName} account={request.account} />
        )}
        {may('unpin') && button('remove')}
      </td>
    </tr>
  )
}

export const RequestTable = (props: { requests: readonly PinRequest[]; onAction: (action: RequestAction) => void }) => (
  <table class="records">
    <TableHead names={[pins.name, pins.status, pins.size, pins.created, t.actions]} />
    <tbody>
      {props.requests.map((request) => (
        <RequestRow key={request.id} request={request} onAction={props.onAction} />
      ))}
    </tbody>
  </table>
)
