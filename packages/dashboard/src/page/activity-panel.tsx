import { RestError } from '@cluster/rest-api/client'
import { useEffect } from 'preact/hooks'
import { ago, short } from '../format.ts'
import { cidOf, isVersion, type SeenChange } from './activity.ts'
import { changes, timeOf } from './changes.ts'
import { Badge, Empty, Panel } from './components.tsx'
import { usePolled } from './poll.ts'
import { to } from './route.ts'
import { server } from './server.ts'
import { texts } from './texts.ts'

const SHOWN = 10
const POLL_MS = 10_000

/** Unpins are looked for in this many of the newest history entries, since a search by CID reads all of them. */
const HISTORY_MAX = 200

/** What a change does not tell. A release is the unpin of a version that a newer one has made outdated. */
const details = new WeakMap<SeenChange, { readonly name: string; readonly isRelease?: boolean }>()

async function lookUpUnpins(unpins: readonly SeenChange[], signal: AbortSignal): Promise<void> {
  const waiting = new Map(unpins.map((seen) => [cidOf(seen.change), seen]))
  let read = 0
  for await (const { change, command, pin } of server.history({ signal })) {
    const seen = waiting.get(pin.cid)
    if (seen !== undefined && change === 'unpin') {
      details.set(seen, { name: pin.name, isRelease: command === 'replace' })
      waiting.delete(pin.cid)
    }
    if (waiting.size === 0 || ++read === HISTORY_MAX) break
  }
  for (const seen of waiting.values()) details.set(seen, { name: '' })
}

async function versionName(cid: string, signal: AbortSignal): Promise<string> {
  try {
    return (await server.allocation(cid, { signal })).name
  } catch (err) {
    if (err instanceof RestError && err.code === 'PIN_NOT_FOUND') return ''
    throw err
  }
}

const latest = () => changes.value.filter((seen) => !details.get(seen)?.isRelease).slice(0, SHOWN)

async function lookUpDetails(signal: AbortSignal): Promise<void> {
  const unpins = changes.value.filter((seen) => seen.change.type === 'unpin' && !details.has(seen))
  if (unpins.length > 0) await lookUpUnpins(unpins, signal)
  for (const seen of latest()) {
    const { change } = seen
    if (change.type === 'pin' && change.pin.name === '' && isVersion(change.pin) && !details.has(seen))
      details.set(seen, { name: await versionName(change.pin.cid, signal) })
  }
}

export const Activity = () => {
  // The lookups of a poll never overlap, however fast the pinset changes.
  const { refresh } = usePolled(lookUpDetails, POLL_MS)
  useEffect(refresh, [changes.value])
  return (
    <Panel title={texts.overview.changes} class="activity">
      {changes.value.length === 0 ? (
        <Empty>{texts.overview.noChanges}</Empty>
      ) : (
        <ul class="feed">
          {latest().map((seen) => {
            const { change } = seen
            const [time, cid] = [timeOf(seen), cidOf(change)]
            const kind = seen.isUpdate ? 'update' : change.type
            const name = (change.type === 'pin' && change.pin.name) || details.get(seen)?.name
            return (
              <li key={`${change.type} ${cid}`}>
                {cid === undefined ? (
                  texts.change.replaced
                ) : (
                  <>
                    <Badge level={kind === 'pin' ? 'ok' : 'none'}>{texts.change[kind]}</Badge>
                    <a href={to(['pins', cid])}>{name || short(cid, 12, 8)}</a>
                  </>
                )}
                <time>{time === undefined ? '' : ago(time)}</time>
              </li>
            )
          })}
        </ul>
      )}
    </Panel>
  )
}
