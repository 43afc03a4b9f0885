import { entryOwners, isReadable, requestsByCid, type StoredRequest } from '@cluster/accounts'
import {
  type AbortOptions,
  type AccountHandlers,
  type AccountView,
  type ChangeOptions,
  type CidText,
  type ClusterApi,
  ClusterError,
  matchesFilter,
  type Pin,
  type PinListOptions,
  PinType,
  pinOf,
  type ResolveOptions,
  type Scope,
  withNamedPins,
} from '@cluster/interface'
import { missingScope, type Operation, withRefusals } from '@cluster/interface/api'
import { catchUpIfNew, ipfsPathOf, pinOfRequest, resolveName } from '@cluster/peer-kit'
import { parseCid } from '@cluster/runtime/forms'
import { accountBuckets } from '../buckets/buckets.ts'
import { PEER_NAME, statusOfRequest, TRACKER_STATUSES } from '../shapes.ts'
import { accountClaims } from './claims.ts'
import type { RequestFeed } from './events.ts'
import { assertMayEnter } from './foreign-uploads.ts'
import type { AccountRequests } from './requests.ts'
import { accountSites } from './sites.ts'
import type { RunningBytes } from './upload-limit.ts'
import { decodableOnly, prompt, promptSources, upload } from './uploads.ts'

const lacking = (scope: Scope | undefined) => scope && new ClusterError('SCOPE_MISSING', { scope })

/** Each operation needs the access that it declares. A view serves none that is for administrators, not even to them. */
export function accountView(
  requests: AccountRequests,
  { feed, running }: { readonly feed: RequestFeed; readonly running: RunningBytes },
): AccountView {
  const handlers = accountHandlers(requests, feed, running)
  const refusalOf = ({ access }: Operation) =>
    lacking(access === 'admin' || access === 'open' ? 'admin' : missingScope(access, requests.scopes))
  return { ...withRefusals(handlers, refusalOf), requests, buckets: accountBuckets(requests, running) }
}

function accountHandlers(requests: AccountRequests, feed: RequestFeed, running: RunningBytes): AccountHandlers {
  const { deps, name } = requests
  const { self, version, pins, consensus } = deps
  const id: ClusterApi['id'] = async () => ({
    id: self,
    addresses: [],
    clusterPeers: [self],
    clusterPeersAddresses: [],
    version,
    commit: '',
    rpcProtocolVersion: deps.rpcProtocol,
    error: '',
    ipfs: { id: undefined, addresses: [], error: '' },
    peername: PEER_NAME,
  })
  return {
    ...reads(requests),
    ...writes(requests),
    ...downloads(requests),
    ...accountClaims(requests),
    sites: accountSites(requests),
    id,
    async *peers() {
      yield await id()
    },
    version: () => version,
    stateAge: () => consensus.stateAge(),
    readBarrier: (options) => pins.readBarrier(options),
    resolve: (path, options) => resolvePath(requests, path, options),
    changes: (options = {}) => feed.read(requests, options),
    add: (sources, addOptions, options = {}) =>
      upload(requests, running, { addOptions, options }, (own, owner) =>
        deps.content.add(promptSources(sources, deps.clock), own, { ...options, owner }),
      ),
    addCar: (car, addOptions, options = {}) =>
      upload(requests, running, { addOptions, options }, (own, owner) =>
        deps.content.addCar(prompt(car, deps.clock), own, { ...options, owner: decodableOnly(owner, 'the CAR file') }),
      ),
    async missingBlocks(blocks, options = {}) {
      await requests.ready(options)
      return deps.mustSendAll.has(name) ? blocks.map(({ cid }) => cid) : deps.content.missingBlocks(blocks, options)
    },
    addBlocks: (parts, addOptions, options = {}) =>
      upload(requests, running, { addOptions, options }, (own, owner) =>
        deps.content.addBlocks(prompt(parts, deps.clock), own, {
          ...options,
          owner: decodableOnly(owner, 'the upload'),
        }),
      ),
  }
}

async function resolvePath(requests: AccountRequests, path: string, given: ResolveOptions = {}): Promise<CidText> {
  const options = requests.has('pin') || requests.has('unpin') ? given : { ...given, searches: false }
  await assertMayEnter(requests, path, options)
  return requests.deps.pins.resolve(path, options)
}

/** The request that stands for a CID, and the named pins that have the CID as a version. */
type Shown = { readonly request: StoredRequest; readonly names: readonly string[] }

function reads(requests: AccountRequests): Pick<ClusterApi, 'pins' | 'pinGet' | 'status' | 'statusAll'> {
  const { deps, name } = requests
  async function* listed({ after, skip = 0, signal }: PinListOptions): AsyncGenerator<readonly Shown[]> {
    const options = signal ? { signal } : {}
    await requests.ready(options)
    let left = skip
    for await (const chunk of requestsByCid(deps.store.rows, name, { after, ...options })) {
      const shown: Shown[] = []
      for (const newest of chunk.slice(left)) {
        const request = newest.isOnly ? newest : (requests.plain(newest.cid) ?? newest)
        shown.push({ request, names: newest.isOnly ? [] : await requests.namesOf(request, options) })
      }
      if (shown.length > 0) yield shown
      left = Math.max(0, left - chunk.length)
    }
  }
  return {
    async *pins(filter, options = {}) {
      // Replica counts describe the combined pin, which others may have a share in.
      if (deps.asksForCondition(options)) throw lacking('admin')
      for await (const chunk of listed(options))
        if (filter === 0 || (filter & PinType.data) !== 0)
          yield chunk.map(({ request, names }) => withNamedPins(pinOfRequest(request), names))
    },
    async pinGet(cid, options = {}) {
      await requests.ready(options)
      const request = await own(requests, cid, options)
      return withNamedPins(pinOfRequest(request), await requests.namesOf(request, options))
    },
    async status(cid, options = {}) {
      await requests.ready(options)
      const { mode } = options
      const request =
        mode === undefined
          ? await requests.shownFor(cid, options)
          : (requests.inMode(cid, mode) ?? (await requests.allFor(cid, options)).find((each) => each.mode === mode))
      return withNamedPins(statusOfRequest(deps.self, cid, request), await requests.namesOf(request, options))
    },
    async *statusAll(filter, options = {}) {
      for await (const chunk of listed(options)) {
        const matching = chunk.filter(({ request }) => matchesFilter(TRACKER_STATUSES[request.status], filter))
        if (matching.length > 0)
          yield matching.map(({ request, names }) =>
            withNamedPins(statusOfRequest(deps.self, request.cid, request), names),
          )
      }
    },
  }
}

/** Throws PIN_NOT_FOUND, whether or not others have pinned the CID. */
async function own(requests: AccountRequests, cid: CidText, options: AbortOptions): Promise<StoredRequest> {
  const request = await requests.shownFor(cid, options)
  if (request === undefined) throw new ClusterError('PIN_NOT_FOUND', { cid })
  return request
}

type Writes = Pick<ClusterApi, 'pin' | 'pinPath' | 'pinDryRun' | 'pinPathDryRun' | 'unpin' | 'unpinPath'>

function writes(requests: AccountRequests): Writes {
  const { deps } = requests
  const resolve = (path: string, options?: AbortOptions) => resolvePath(requests, path, { ...options, searches: true })
  const pin = async (wanted: Pin, options: ChangeOptions = {}) => {
    await requests.ready(options)
    await catchUpIfNew(deps, wanted.cid, options)
    return requests.shown(pinOfRequest((await requests.mergePlain(wanted, options)).request), wanted)
  }
  const pinDryRun = async (wanted: Pin, options: AbortOptions = {}) => {
    await requests.ready(options)
    const { request } = await requests.planPlain(wanted, { ...options, isDryRun: true })
    return requests.shown(pinOfRequest(request), wanted)
  }
  const unpin = async (cid: CidText, options: ChangeOptions = {}) => {
    await requests.ready(options)
    await deps.policy.catchUp(options)
    const shown = await own(requests, cid, options)
    const { removed, version } = await requests.toUnpin(cid, options)
    if (removed.length === 0 && version !== undefined)
      throw new ClusterError('BAD_REQUEST', {
        why: `${cid} is a version of the named pin ${JSON.stringify(version.name)}: remove it with \`ipfs-cluster-ctl pin rm NAME --cid ${cid}\``,
      })
    await requests.removeAll(removed, options)
    return pinOfRequest(version ?? shown)
  }
  return {
    pin,
    pinDryRun,
    unpin,
    pinPath: async (path, wanted, options) => pin(pinOf(await resolve(path, options), wanted), options),
    pinPathDryRun: async (path, wanted, options) => pinDryRun(pinOf(await resolve(path, options), wanted), options),
    unpinPath: async (path, options) => unpin(await resolve(path, options), options),
  }
}

function downloads(requests: AccountRequests): Pick<ClusterApi, 'resolveName' | 'fileAt' | 'dagAt' | 'entriesAt'> {
  const { deps } = requests
  const ownPath = async (path: string, options: AbortOptions = {}): Promise<string> => {
    await requests.ready(options)
    const [, namespace, root = '', ...rest] = (await ipfsPathOf(deps, requests.name, path, options)).split('/')
    const cid = namespace === 'ipns' ? await deps.ipfs.resolve(`/ipns/${root}`, options) : parseCid(root).toString()
    const found = await requests.allFor(cid, options)
    if (found.some(isReadable) || entryOwners(deps.store.tables, cid).includes(requests.name))
      return ['', namespace === 'ipns' ? 'ipfs' : namespace, cid, ...rest].join('/')
    if (found.length === 0) throw new ClusterError('PIN_NOT_FOUND', { cid })
    throw new ClusterError('BAD_REQUEST', { why: `${cid} can be downloaded once it is pinned recursively` })
  }
  return {
    async resolveName(name, options = {}) {
      await requests.ready(options)
      return resolveName(deps, requests.name, [name], options)
    },
    fileAt: async (path, options) => deps.content.fileAt(await ownPath(path, options), options),
    dagAt: async (path, options) => deps.content.dagAt(await ownPath(path, options), options),
    async *entriesAt(path, options) {
      const base = options?.base === undefined ? undefined : await ownPath(options.base, options)
      yield* deps.content.entriesAt(await ownPath(path, options), { ...options, base })
    },
  }
}
