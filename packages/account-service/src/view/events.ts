import { differingOptions, isListed, type StoredRequest, subjectOfKey } from '@cluster/accounts'
import type { AbortOptions, RowWrite, StateChange } from '@cluster/interface'
import { pinOfRequest } from '@cluster/peer-kit'
import { ChangeFeed } from '@cluster/pinset'
import type { AccountDeps } from '../deps.ts'
import type { AccountRequests } from './requests.ts'

/** The changes of all accounts' requests. They share one buffer, and each reader sees only its own. */
export class RequestFeed {
  readonly #feed: ChangeFeed
  readonly #owners = new WeakMap<StateChange, string>()

  constructor(deps: AccountDeps) {
    const { accountLog, pinset } = deps.consensus
    this.#feed = new ChangeFeed({
      state: {
        appliedIndex: () => pinset.appliedIndex(),
        onChange: (listener) =>
          accountLog?.onRows((writes) => {
            listener(
              writes?.flatMap((write) => this.#changesOf(write)) ?? [
                { type: 'replaced', index: pinset.appliedIndex() },
              ],
            )
          }) ?? (() => undefined),
      },
      catchUp: (options) => deps.policy.catchUp(options),
    })
  }

  stop(): void {
    this.#feed.stop()
  }

  async *read(
    requests: AccountRequests,
    options: { since?: number } & AbortOptions,
  ): AsyncGenerator<readonly StateChange[]> {
    const { name, deps } = requests
    const { since } = deps.store.account(name)
    for await (const changes of this.#feed.read(options)) {
      const own: StateChange[] = []
      for (const change of changes) {
        if (change.type !== 'replaced' && (this.#owners.get(change) !== name || change.index <= since)) continue
        // The account may have another request for the CID.
        const left = change.type === 'unpin' ? await requests.shownFor(change.cid, options) : undefined
        own.push(left === undefined ? change : { type: 'pin', index: change.index, pin: pinOfRequest(left) })
      }
      if (own.length > 0) yield own
    }
  }

  #changesOf({ index, key, before, value }: RowWrite): readonly StateChange[] {
    if (subjectOfKey(key) !== 'request') return []
    const [was, is] = [before, value].map((text) => {
      const request: StoredRequest | undefined = text === undefined ? undefined : JSON.parse(text)
      return request && isListed(request) ? request : undefined
    })
    const subject = is ?? was
    if (subject === undefined || (was && is && differingOptions(was, is).length === 0)) return []
    const change: StateChange = is
      ? { type: 'pin', index, pin: pinOfRequest(is) }
      : { type: 'unpin', index, cid: subject.cid }
    this.#owners.set(change, subject.account)
    return [change]
  }
}
