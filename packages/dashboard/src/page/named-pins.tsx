import { ADMIN_ACCOUNT, nanosOf, type PinRequest, type PinViews } from '@cluster/interface'
import { Fragment } from 'preact'
import { ErrorMessage } from './error-message.tsx'
import { pinTexts } from './pin-texts.ts'
import type { EditableOptions } from './pin-values.ts'
import { type Polled, usePolled } from './poll.ts'
import { to } from './route.ts'
import { isUnreachable, server } from './server.ts'

const t = pinTexts.named
const POLL_MS = 10_000
/** The largest page of requests. */
const REQUESTS_MAX = 1_000

interface Names {
  readonly names: readonly Pick<PinRequest, 'account' | 'name'>[]
  readonly isComplete: boolean
  /** The options of the administrators' versions with this CID, newest first. */
  readonly own: readonly EditableOptions[]
}

/** The named pins that a pin is a version of. They are in the requests for its CID, not in the pin. */
export function useNamedPins(views: PinViews | undefined): Polled<Names> {
  const { effective: pin, requesters = [] } = views ?? {}
  const request = async (signal: AbortSignal): Promise<Names> => {
    if (pin === undefined || requesters.length === 0) return { names: [], isComplete: true, own: [] }
    const { requests, next } = await server.requests({ cids: [pin.cid], limit: REQUESTS_MAX }, { signal })
    const versions = requests.filter(({ keep }) => keep !== undefined)
    const byName = new Map(versions.map((version) => [`${version.account}/${version.name}`, version]))
    const own = requests
      .filter(({ account }) => account === ADMIN_ACCOUNT)
      .map((each) => ({ ...each, expireAt: each.expiresAt === undefined ? undefined : nanosOf(each.expiresAt) }))
    return { names: [...byName.values()], isComplete: next === undefined, own }
  }
  return usePolled(request, POLL_MS, [pin?.cid, ...requesters].join())
}

/** Links to all versions of each name. */
export const NamedPins = ({ value, error }: Polled<Names>) => {
  if (value === undefined)
    return error === undefined || isUnreachable.value ? null : <ErrorMessage summary={t.failed} error={error} />
  if (value.names.length === 0 && value.isComplete) return null
  return (
    <p>
      {value.names.length > 0 && `${t.versionOf} `}
      {value.names.map(({ account, name }, i) => (
        <Fragment key={`${account}/${name}`}>
          {i > 0 && ', '}
          <a href={to(account === ADMIN_ACCOUNT ? ['pins'] : ['accounts', account], { search: name })}>{name}</a>
          {account !== ADMIN_ACCOUNT && ` (${account})`}
        </Fragment>
      ))}{' '}
      {value.isComplete || <small>{t.incomplete(REQUESTS_MAX)}</small>}
    </p>
  )
}
