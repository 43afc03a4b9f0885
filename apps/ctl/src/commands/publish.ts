import { Args, Flags } from '@cluster/cli'
import {
  type AddedOutput,
  type AddOptions,
  type CidText,
  type GatewayInfo,
  isUnsetTime,
  kindOf,
  PinKey,
  type PinOptions,
  type PinRequest,
  pinMarks,
  pinViews,
  type Site,
  type WantedSite,
} from '@cluster/interface'
import { cidUrl, RestError } from '@cluster/rest-api/client'
import { requiredArgument } from '../arguments.ts'
import { ClientError } from '../client-error.ts'
import { pinOptionFlags, waitTimeoutFlag } from '../flags.ts'
import { noteFollowing } from '../following.ts'
import { escapeError } from '../format/escape.ts'
import { ignoreRulesOf } from '../ignore-rules.ts'
import { allocationsArgument } from '../peer-arguments.ts'
import { quoted, requestsNamed } from '../pin-names.ts'
import { type SiteFiles, siteFiles } from '../publish/site-files.ts'
import {
  addressFlags,
  listingFlag,
  note,
  printPublished,
  setListings,
  setSite,
  sharedTimeout,
  sitesOf,
  waitForVersion,
  waitUntilServed,
  wantedSite,
} from '../publish/sites.ts'
import { NO_GATEWAY, NO_SUBDOMAINS, requireCidUrls, requireSiteUrl, SUBDOMAINS_FIX, urlsOf } from '../publish/urls.ts'
import { requireRaft, requireScopes, VERSION_SCOPES } from '../requirements.ts'
import { StatusLine } from '../status-line.ts'
import { requireGateway } from '../unknown-route.ts'
import { unlessGone } from '../unless-gone.ts'
import { UploadProgress } from '../upload-progress.ts'
import { versionIdOf } from '../wait.ts'
import type { Session } from './base-command.ts'
import { waitWithProgress } from './pin/status-after.ts'
import { ignoreFlags, replicationFlag, UploadCommand } from './upload-command.ts'

/** Enough for a rollback, even after a second bad version. */
const DEFAULT_KEEP = 3

type Replication = Pick<PinOptions, 'replicationFactorMin' | 'replicationFactorMax'>

/** What every step of a publication needs. */
interface Job extends Session {
  readonly gateway: GatewayInfo
  readonly files: SiteFiles
  readonly replication: Replication
  /** The peers for the upload. A version stays on the peers that have its CID. */
  readonly userAllocations: PinOptions['userAllocations']
  readonly timeoutMs: number
}

/** The result for the root. */
type Upload = AddedOutput & { readonly cid: CidText }

/** What is to happen to a named pin. */
interface Plan {
  readonly name: string
  readonly keep: number | undefined
  /** The address to add. */
  readonly site: WantedSite | undefined
  readonly hasSite: boolean
  /** The addresses that it has. */
  readonly existing: readonly Site[]
  readonly hasListings: boolean | undefined
  readonly previous: PinRequest | undefined
}

const isUnsupported = (err: unknown): err is RestError =>
  err instanceof RestError && err.code === 'ACCOUNTS_UNSUPPORTED'

const hasAddress = (site: WantedSite | undefined): boolean => (site?.host ?? site?.label) !== undefined

/** Otherwise an ordinary pin may stand in for the site, which scripts for gateways that serve all pins rely on. */
const needsSite = ({ gateway }: Job, site: WantedSite | undefined): boolean =>
  hasAddress(site) || site?.hasListings === false || gateway.isPublishedOnly === true

export class Publish extends UploadCommand {
  static override summary = 'Upload a website or a file, and print its URL on the gateway'
  static override description = `
This command uploads what has changed, and makes it the current version of the
named pin --name. Once that version is replicated and the site has switched to
it, the URL is printed as the only text on standard output. Older versions
beyond --keep are released. It is safe to run again, also after an interruption.

The URL is a subdomain of the gateway, or the host name given with --domain.
A name that is published already keeps its addresses.

Without --name, the content gets an ordinary pin and the URL of its CID, and
nothing is released. Sites need raft and no Go peers. In other clusters, --name
only names that pin, and is refused if the gateway serves only published content.

Hidden entries are skipped unless you use --hidden, except for .well-known.
.git, .env, .env.* and .envrc are never published. A symbolic link becomes a copy
of its target, which must itself be a published entry of the directory. Any other
link, and a pipe, socket or device, is an error unless you --ignore it.

$ ipfs-cluster-ctl publish ./site --name blog
$ ipfs-cluster-ctl publish ./site --name blog --domain www.example.org
$ ipfs-cluster-ctl sites rollback blog`
  static override argsUsage = '<path>'
  static override args = { path: Args.string() }
  static override strict = true
  static override flags = {
    name: Flags.string({ char: 'n', description: 'The named pin that holds the versions of the site' }),
    keep: Flags.integer({
      min: 1,
      description: `Number of pinned versions to keep. Default: as before, or ${DEFAULT_KEEP}`,
    }),
    ...addressFlags,
    ...listingFlag,
    ...replicationFlag,
    'replication-min': pinOptionFlags['replication-min'],
    'replication-max': pinOptionFlags['replication-max'],
    allocations: pinOptionFlags.allocations,
    hidden: Flags.boolean({ char: 'H', description: 'Include hidden entries, but not .git and .env' }),
    ...ignoreFlags,
    'wait-timeout': waitTimeoutFlag('How long to wait after the upload'),
  }
  protected override readonly printsValue = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Publish)
    const wanted = siteArgument(flags)
    const path = requiredArgument(args.path, 'a file or directory')
    const { ignores, warnings } = ignoreRulesOf(flags['ignore-rules-path'], flags.ignore, [path])
    const files = siteFiles(path, { hidden: flags.hidden, ignores })
    const session = await this.session(flags)
    const gateway = await requireGateway(session.client.gateway())
    if (gateway.url === undefined) throw new ClientError('', NO_GATEWAY)
    await requireScopes(session, 'publish', wanted || gateway.isPublishedOnly ? VERSION_SCOPES : ['read', 'add'])
    const job: Job = {
      ...session,
      gateway,
      files,
      replication: {
        replicationFactorMin: flags.replication || flags['replication-min'],
        replicationFactorMax: flags.replication || flags['replication-max'],
      },
      userAllocations: await allocationsArgument(session.client, flags.allocations),
      timeoutMs: flags['wait-timeout'],
    }
    for (const text of [...warnings(), ...files.notes]) note(text)
    if (wanted === undefined) return this.#asOrdinaryPin(job, '', 'there is no --name')
    if (needsSite(job, wanted)) await requireRaft(job, 'a site', 'omit --name and its flags, to get the URL of the CID')
    else if ((await job.client.ready()).sync !== undefined)
      return this.#asOrdinaryPin(job, wanted.name, 'a site needs raft, but this cluster is in crdt mode')
    let plan: Plan
    try {
      plan = await planOf(job, wanted, flags.keep)
    } catch (err) {
      if (!isUnsupported(err) || needsSite(job, wanted)) throw err
      return this.#asOrdinaryPin(job, wanted.name, err.message)
    }
    try {
      await this.#asVersion(job, plan)
    } catch (err) {
      const keep = plan.previous === undefined ? 1 : (plan.keep ?? plan.previous.keep ?? 1)
      if (keep > 1 && err instanceof RestError && err.code === 'QUOTA_EXCEEDED')
        note(
          `${quoted(plan.name)} keeps ${keep} versions, which all count towards the quota. --keep 1 needs room for only the new one, but allows no rollback.`,
        )
      throw err
    }
  }

  async #asOrdinaryPin(job: Job, name: string, why: string): Promise<void> {
    requireCidUrls(job.gateway)
    const upload = await this.#upload(job, { name, keepExisting: true })
    await finishOrdinaryPin(job, upload, name, why)
  }

  async #asVersion(job: Job, plan: Plan): Promise<void> {
    const { name, keep, site, previous } = plan
    // Listings end before the new version is served, and start after it, so that they show no other version.
    if (plan.hasListings === false) await setListings(job, name, plan.existing, false)
    const byCid = !plan.hasSite && job.gateway.isPublishedOnly && { [PinKey.published]: 'true' }
    const metadata = { [PinKey.fromPublish]: 'true', ...byCid }
    let upload: Upload
    try {
      upload = await this.#upload(job, { name, keep: keep ?? 'inherit', metadata })
    } catch (err) {
      // Only the first use of named pins finds out whether every member has them.
      if (isUnsupported(err) && !needsSite(job, site)) return this.#asOrdinaryPin(job, name, err.message)
      throw err
    }
    const version = { id: versionIdOf(upload), name, cid: upload.cid }
    noteFollowing(previous, 'no longer follows')
    const within = sharedTimeout(job.timeoutMs)
    const pinned = await within('waiting for the replicas', (ms) => waitForVersion(job, version, ms))
    if (site !== undefined) await job.client.setSite(site)
    const sites = plan.hasSite ? await within('waiting for the site', (ms) => waitUntilServed(job, pinned, ms)) : []
    if (plan.hasListings) await setListings(job, name, sites, true)
    note(`${quoted(name)} is ${previous?.cid === pinned.cid ? 'unchanged at' : 'now'} ${pinned.cid}`)
    const urls = await urlsOf(job, job.gateway, sites)
    if (urls.length === 0)
      note(`This URL is that of one version, because ${NO_SUBDOMAINS}. For a URL that stays, ${SUBDOMAINS_FIX}.`)
    printPublished(job, urls.length > 0 ? urls : cidUrls(job, pinned.cid), pinned)
  }

  async #upload(job: Job, pin: Partial<AddOptions>): Promise<Upload> {
    const { client, files, replication, userAllocations } = job
    const line = new StatusLine()
    const progress = new UploadProgress(line)
    const { bytes } = files
    progress.total = bytes
    const options: Partial<AddOptions> = {
      ...replication,
      userAllocations,
      ...pin,
      cidVersion: 1,
      rawLeaves: true,
      recursive: true,
      hidden: true,
      sizeHint: bytes,
    }
    const added = client.add(progress.sources(files.sources()), options, { onProgress: progress.onBlocks })
    const root = async () => {
      let last: Upload | undefined
      for await (const { cid, ...output } of added) if (cid !== undefined) last = { ...output, cid }
      if (last === undefined) throw new ClientError('uploading', 'the peer has not reported a CID')
      return last
    }
    const upload = await this.resumable(progress, line, root()).finally(() => line.clear())
    if (progress.summary !== '') note(progress.summary)
    return upload
  }
}

/** Undefined without --name. */
function siteArgument(
  flags: Record<'name' | 'subdomain' | 'domain', string | undefined> & {
    keep: number | undefined
    listing: boolean | undefined
  },
): WantedSite | undefined {
  const { name } = flags
  if (name === undefined) {
    const flag = (['keep', 'subdomain', 'domain', 'listing'] as const).find((each) => flags[each] !== undefined)
    if (flag !== undefined) throw new ClientError('', `--${flag} needs --name`)
    return undefined
  }
  if (/^\.{0,2}$|\//.test(name))
    throw new ClientError('', `--name is ${quoted(name)}, but cannot be empty, "." or "..", or contain "/"`)
  return wantedSite(name, flags)
}

/** Checks all that can be checked before the upload. */
async function planOf(job: Job, wanted: WantedSite, keep: number | undefined): Promise<Plan> {
  const { name, label, host, hasListings } = wanted
  const { gateway } = job
  const { hasSubdomains } = gateway
  const { account, versions } = await requestsNamed(job, name)
  const sites = await sitesOf(job, { account, name })
  const isPublished = sites.length > 0
  if (label !== undefined && !hasSubdomains) throw new ClientError('', `${NO_SUBDOMAINS}. Fix: ${SUBDOMAINS_FIX}`)
  const site = label !== undefined || host !== undefined || (hasSubdomains && !isPublished) ? wanted : undefined
  const marks = versions.map(pinMarks)
  if (!isPublished && marks.some(({ isFromPublish }) => !isFromPublish)) {
    const isBackup = marks.some(({ savedFrom }) => savedFrom !== undefined)
    const otherFix = isBackup ? '' : '. To make all of its versions public on purpose, use "sites add"'
    throw new ClientError(
      '',
      `the named pin ${quoted(name)} holds other content and is not a site. Publishing would displace its versions, and make future ones public. Fix: choose another --name${otherFix}`,
    )
  }
  if (site !== undefined) await requireSiteUrl(job, gateway, [await setSite(job, site, { isDryRun: true })])
  else if (!isPublished && hasListings === false)
    throw new ClientError('', `--no-listing needs a site, but ${NO_SUBDOMAINS}. Fix: ${SUBDOMAINS_FIX}`)
  else if (!isPublished) requireCidUrls(gateway)
  // Any other gateway makes up for its lack of subdomains with the URL of the version's CID.
  else if (hasSubdomains || gateway.isPublishedOnly || gateway.isSiteHost) await requireSiteUrl(job, gateway, sites)
  const [previous] = versions
  return {
    name,
    keep: keep ?? (previous ? undefined : DEFAULT_KEEP),
    site,
    hasSite: isPublished || !!site,
    existing: sites,
    hasListings,
    previous,
  }
}

/** Also warns of the files and links that need a site. */
function cidUrls({ gateway, files }: Job, cid: CidText): readonly string[] {
  const url = cidUrl(gateway, cid)
  const isPath = url?.endsWith(`/ipfs/${cid}/`)
  for (const text of [...files.siteOnly, ...(isPath ? files.hostOnly : [])]) note(`warning: ${text}`)
  return [url ?? []].flat()
}

/** An edit keeps the other options of a pin that the content had before. */
async function markPublished({ client }: Job, cid: CidText): Promise<void> {
  for await (const { error } of client.editPins({ cids: [cid] }, { metadata: { [PinKey.published]: cid } }))
    if (error !== '') throw new ClientError('', `${cid} is pinned, but not published: ${escapeError(error)}`)
}

async function finishOrdinaryPin(job: Job, { cid, existed }: Upload, name: string, why: string): Promise<void> {
  const { client, replication, userAllocations, timeoutMs } = job
  const stored = existed ? await client.allocation(cid).catch(unlessGone) : undefined
  const kept = stored && pinViews(stored).own
  // In crdt mode, a pin that was just made may not be visible yet.
  if (existed && (kept === undefined || kindOf(kept) === 'upload'))
    await client.pin(cid, { ...replication, userAllocations, name })
  else if (!isUnsetTime(kept?.expireAt))
    note('warning: this content was pinned already, and its URL stops working when that pin expires')
  const minimum = await client.allocation(cid).then(
    (pin) => pin.replicationFactorMin,
    () => replication.replicationFactorMin,
  )
  await waitWithProgress(client, { cid, mode: 'recursive', target: 'pinned', minimum, timeoutMs })
  if (job.gateway.isPublishedOnly) await markPublished(job, cid)
  note(`This is an ordinary pin with the URL of its CID: ${escapeError(why)}.`)
  note('Each version has another URL, and older versions are not freed: remove them with "pin rm".')
  printPublished(job, cidUrls(job, cid), { cid })
}
