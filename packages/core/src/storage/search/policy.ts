import { scanHistory } from '@cluster/accounts'
import { type CidText, kindOf, type Pin, PinKey, type StateChange } from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import { CidSet } from '@cluster/pinset'
import { unlessAborted } from '@cluster/runtime'
import { isDagPb } from '../../capacity/root-size.ts'
import { ownPins } from '../../common/own-pins.ts'
import { formerPin } from '../history/entry.ts'
import type { History } from '../history/history.ts'
import type { SearchQuestion } from '../tracker/deps.ts'
import type { Run } from '../tracker/run.ts'
import { type HoldersDeps, UploadHolders } from './holders.ts'
import { type MarkDeps, markOf, ownMark } from './mark.ts'

/** After this many changed pins, a scan of the history is dropped. */
const CHANGED_MAX = 10_000
const SHA2_256 = 0x12

export interface SearchDeps extends Omit<MarkDeps, 'state'>, HoldersDeps {
  readonly history: Pick<History, 'entries'>
}

/** Decides whether IPFS may search the network for a pin, which reveals its CIDs. */
export class SearchPolicy {
  readonly #deps: SearchDeps
  readonly holders: UploadHolders
  #scan: { readonly changed: Set<CidText>; readonly cids: Promise<CidSet> } | undefined

  constructor(deps: SearchDeps) {
    this.#deps = deps
    this.holders = new UploadHolders(deps)
  }

  apply(changes: readonly StateChange[]): void {
    this.holders.apply(changes)
    const changed = this.#scan?.changed
    if (changed === undefined) return
    for (const change of changes)
      if (change.type === 'pin') changed.add(change.pin.cid)
      else if (change.type === 'unpin') changed.add(change.cid)
      else this.#scan = undefined
    if (changed.size > CHANGED_MAX) this.#scan = undefined
  }

  /** Returns why IPFS must not search, or undefined if it may. */
  async refusal({ cid, block = cid, signal }: SearchQuestion): Promise<Run['searchRefusal']> {
    // The pin may have changed since the attempt began.
    const pin = await this.#deps.state.get(cid)
    const restore = 'start a peer that has the content, or add it again'
    if (pin === undefined || kindOf(pin) !== 'content')
      return { cause: 'the content was created in this cluster', fix: restore }
    const mark = await markOf(this.#deps, pin)
    if (mark === 'always') return undefined
    const where = this.#deps.policy.mayWrite ? '' : ' on a peer that is not a follower'
    const override = `If the CID is public, run \`ipfs-cluster-ctl pin edit ${cid} --metadata ${PinKey.search}=always\`${where}`
    if (mark === undefined || (await unlessAborted(this.#isKnownUnmarked(cid), signal)))
      return {
        cause: 'the content may be an upload, whose CID must not leave the cluster',
        fix: `${restore}. ${override}`,
      }
    const refusal = await this.holders.refusal(block, { signal })
    return refusal && { cause: refusal.cause, fix: `${refusal.fix}. ${override}` }
  }

  /**
   * Whether the CID only seemed new when it got its mark: an upload had been unpinned, had not reached the writing peer
   * yet, or has the other CID version. Finding that out at the write would slow down every pin.
   */
  async #isKnownUnmarked(cid: CidText): Promise<boolean> {
    const twin = otherVersionOf(cid)
    const pin = twin === undefined ? undefined : await this.#deps.state.get(twin)
    if (pin !== undefined && (await markOf(this.#deps, pin)) === undefined) return true
    const former = await this.#formerUnmarked([cid, twin ?? cid])
    return former.has(cid) || (twin !== undefined && former.has(twin))
  }

  /** Scans run one at a time, and each serves all CIDs that have not changed since it began. */
  async #formerUnmarked(asked: readonly CidText[]): Promise<CidSet> {
    const last = this.#scan
    if (last !== undefined && !asked.some((cid) => last.changed.has(cid))) return last.cids
    await last?.cids
    if (this.#scan === undefined || this.#scan === last) {
      const cids = unmarkedInHistory(this.#deps).catch((err: unknown) => {
        this.#scan = undefined
        throw err
      })
      this.#scan = { changed: new Set(), cids }
    }
    return this.#scan.cids
  }
}

async function unmarkedInHistory({ history, consensus }: SearchDeps): Promise<CidSet> {
  const cids = new CidSet()
  const note = (former: Pick<Pin, 'cid' | 'metadata'> | undefined) => {
    if (former !== undefined && ownMark(former) === undefined) cids.add(former.cid)
  }
  for await (const chunk of history.entries())
    for (const pin of ownPins(chunk.map((entry) => formerPin(entry)))) note(pin)
  for await (const chunk of consensus.accountLog ? scanHistory(consensus.accountLog.rows, {}, {}) : [])
    for (const { former } of chunk) note(former.request)
  return cids
}

function otherVersionOf(text: CidText): CidText | undefined {
  const cid = parseCid(text)
  if (!isDagPb(text) || cid.multihash.code !== SHA2_256 || cid.multihash.size !== 32) return undefined
  return (cid.version === 0 ? cid.toV1() : cid.toV0()).toString()
}
