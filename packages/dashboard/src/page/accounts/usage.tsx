import { type Account, QUOTA_NAMES, type QuotaName } from '@cluster/interface'
import { bytes, number } from '../../format.ts'
import { accountTexts } from './texts.ts'

const t = accountTexts.quota
/** From this share of a limit on, its bar is amber. */
const NEARLY_FULL = 0.9

export const limitOf = ({ quota }: Account, name: QuotaName): string =>
  quota[name] === undefined ? t.unlimited : `${number(quota[name])}${name === 'rate' ? '/s' : ''}`

/** How much of a limit an account uses. */
export const Meter = ({ account: { quota, usage }, name }: { account: Account; name: 'pins' | 'bytes' }) => {
  const format = name === 'bytes' ? bytes : number
  const limit = quota[name]
  const share = limit === undefined ? 0 : usage[name] >= limit ? 1 : usage[name] / limit
  return (
    <span class="meter">
      <span>
        <b>{format(usage[name])}</b> <small>{limit === undefined ? t.unlimited : t.of(format(limit))}</small>
      </span>
      {limit !== undefined && (
        <span class={share >= NEARLY_FULL ? 'bar warn' : 'bar'} aria-hidden="true">
          <i style={{ width: `${share * 100}%` }} />
        </span>
      )}
    </span>
  )
}

export const Usage = ({ account }: { account: Account }) => (
  <dl class="stats">
    {QUOTA_NAMES.map((name) => (
      <div key={name} class="stat">
        <dt>{t.names[name]}</dt>
        <dd>
          {name === 'pins' || name === 'bytes' ? (
            <Meter account={account} name={name} />
          ) : (
            <>
              <b>{account.quota[name] === undefined ? '–' : limitOf(account, name)}</b>
              <small>{account.quota[name] === undefined ? t.unlimited : t.limit}</small>
            </>
          )}
        </dd>
      </div>
    ))}
  </dl>
)
