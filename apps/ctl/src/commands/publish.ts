import { lstatSync, statSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { Args, Flags } from '@cluster/cli'
import { nativePath } from '@cluster/importer/disk'
import {
  type AddOptions,
  type GatewayInfo,
  millisOf,
  PinKey,
  type PinRequest,
  type Scope,
  type WantedSite,
} from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { expireArgument, requiredArgument } from '../arguments.ts'
import { ClientError } from '../client-error.ts'
import { pinOptionFlags, waitTimeoutFlag } from '../flags.ts'
import { noteFollowing } from '../following.ts'
import { type IgnoreFlags, ignoreRulesOf, readRules, withoutIgnored } from '../ignore-rules.ts'
import { objectArgument } from '../objects.ts'
import { allocationsArgument } from '../peer-arguments.ts'
import { quoted } from '../pin-names.ts'
import { type Job, type LocalContent, rulesOf, type Upload } from '../publish/job.ts'
import { cidUrls, finishOrdinaryPin, pinNameOf } from '../publish/ordinary-pin.ts'
import { DEFAULT_KEEP, type KeepFlags, needsSite, type Plan, planOf } from '../publish/plan.ts'
import { refuseHiddenByRules } from '../publish/rule-files.ts'
import { SERVES_ALL, SERVES_ALL_FIX } from '../publish/shares.ts'
import { type SiteFiles, siteFiles } from '../publish/site-files.ts'
import {
  addressFlags,
  hiddenConsent,
  listingFlag,
  note,
  printPublished,
  requireContentCheck,
  setListings,
  sharedTimeout,
  waitForVersion,
  waitUntilServed,
  wantedSite,
} from '../publish/sites.ts'
import { storedContent } from '../publish/stored.ts'
import { NO_GATEWAY, NO_SUBDOMAINS, requireCidUrls, SUBDOMAINS_FIX, urlsOf } from '../publish/urls.ts'
import { requireRaft, requireScopes, VERSION_SCOPES } from '../requirements.ts'
import { StatusLine } from '../status-line.ts'
import { requireGateway } from '../unknown-route.ts'
import { UploadProgress } from '../upload-progress.ts'
import { yesFlag } from '../versions/confirm-keep.ts'
import { versionIdOf } from '../wait.ts'
import { failIfIncomplete, ignoreFlags, replicationFlag, UploadCommand } from './upload-command.ts'

const UNFINISHED =
  'An existing site switches to this version once it is replicated. Run the command again then, to finish and get the URL'

const isUnsupported = (err: unknown): err is RestError =>
  err instanceof RestError && err.code === 'ACCOUNTS_UNSUPPORTED'

export class Publish extends UploadCommand {
  static override summary = 'Publish a website, a file or stored content, and print its URL on the gateway'
  static override description = `
This command uploads what has changed, and makes it the current version of the
named pin --name. Once that version is replicated and the site has switched to
it, the URL is printed as the only text on standard output. Older versions
beyond --keep are unpinned. It is safe to run again, also after an interruption.

The URL is a subdomain of the gateway, or the host name given with --domain.
A name that is published already keeps its addresses.

Without --name, the content gets an ordinary pin and the URL of its CID, which
works until --expire-in or "sites rm". The pin stays. Sites need raft and no Go
peers. In other clusters, --name only names that pin, and is refused if the
gateway serves only published content.

Hidden entries are skipped unless you use --hidden, except for .well-known.
.git, .env, .env.* and .envrc are never published. A symbolic link becomes a copy
of its target, which must itself be a published entry of the directory. Any other
link, and a pipe, socket or device, is an error unless you --ignore it.

With --stored, the argument is the name or CID of a pin, or a path below one.
Nothing can be left out of it, so the peer refuses .git, .env and backups, and
other hidden entries need --hidden.

s3://BUCKET/KEY shares one object as it is now. The link outlives the object: to
end it, use --expire-in or "sites rm".

$ ipfs-cluster-ctl publish letter.docx --expire-in 24h
$ ipfs-cluster-ctl publish --stored photos/2026
$ ipfs-cluster-ctl publish ./site --name blog
$ ipfs-cluster-ctl publish ./site --name blog --domain www.example.org
$ ipfs-cluster-ctl sites rollback blog`
  static override argsUsage = '<path> | --stored <name|CID> | s3://<bucket>/<key>'
  static override args = { path: Args.string() }
  static override strict = true
  static override flags = {
    name: Flags.string({ char: 'n', description: 'The named pin that holds the versions of the site' }),
    stored: Flags.boolean({ description: 'Publish content that is in the cluster, and not a path on the disk' }),
    keep: Flags.integer({
      min: 1,
      description: `Number of pinned versions to keep. Default: as before, or ${DEFAULT_KEEP}`,
    }),
    ...yesFlag,
    'expire-in': Flags.string({
      helpValue: 'DURATION',
      description: 'Take the link offline after this time, such as 24h. The content stays pinned. Not with --name',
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
    const path = requiredArgument(args.path, 'a file or a directory, or with --stored the name or CID of a pin')
    const expiresAt = expiryArgument(flags, this.now())
    const local = flags.stored || objectArgument(path) ? undefined : localContent(path, flags)
    const session = await this.session(flags)
    const gateway = await requireGateway(session.client.gateway())
    if (gateway.url === undefined) throw new ClientError('', NO_GATEWAY)
    requireContentCheck(gateway)
    const scopes: readonly Scope[] = wanted || !local || gateway.isPublishedOnly ? VERSION_SCOPES : ['read', 'add']
    await requireScopes(
      session,
      'publish',
      scopes.filter((scope) => local || scope !== 'add'),
    )
    if (expiresAt !== undefined) requireExpiry(gateway)
    if (local === undefined) refuseUploadFlags(path, flags)
    const content = local ?? (await storedContent(session, path))
    const job: Job = {
      ...session,
      gateway,
      content,
      allowsHidden: flags.hidden,
      expiresAt,
      replication: {
        replicationFactorMin: flags.replication || flags['replication-min'],
        replicationFactorMax: flags.replication || flags['replication-max'],
      },
      userAllocations: await allocationsArgument(session.client, flags.allocations),
      timeoutMs: flags['wait-timeout'],
    }
    for (const text of local?.notes ?? rulesOf(job).notes) note(text)
    if (wanted === undefined) await this.#asOrdinaryPin(job, await pinNameOf(job))
    else await this.#asNamed(job, wanted, flags)
    if ('isObject' in content)
      note(
        'Overwriting or deleting the object does not change the link, which serves this content until it is stopped.',
      )
  }

  async #asNamed(job: Job, wanted: WantedSite, flags: KeepFlags): Promise<void> {
    if (needsSite(job, wanted)) await requireRaft(job, 'a site', 'omit --name and its flags, to get the URL of the CID')
    else if ((await job.client.ready()).sync !== undefined)
      return this.#asOrdinaryPin(job, wanted.name, 'a site needs raft, but this cluster is in crdt mode')
    let plan: Plan
    try {
      plan = await planOf(job, wanted, flags)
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

  async #asOrdinaryPin(job: Job, name: string, why?: string): Promise<void> {
    const { content } = job
    requireCidUrls(job.gateway)
    refuseHiddenByRules(rulesOf(job))
    const upload =
      'files' in content
        ? await this.#upload(job, content.files, { name })
        : { cid: content.cid, existed: true as const }
    await finishOrdinaryPin(job, upload, name, why)
  }

  /** Returns the new version. */
  async #setVersion(
    job: Job,
    { name, keep, consent, hasSite }: Plan,
  ): Promise<Pick<PinRequest, 'id' | 'name' | 'cid'>> {
    const { client, content, gateway, replication } = job
    // Only the peer knows the CID of an upload, and puts it in the place of `true`.
    const byCid = !hasSite && gateway.isPublishedOnly && { [PinKey.published]: 'cid' in content ? content.cid : 'true' }
    const metadata = { [PinKey.fromPublish]: 'true', ...byCid, ...hiddenConsent(job.allowsHidden) }
    if ('cid' in content)
      return client.setNamedPin(name, content.cid, { ...replication, metadata }, { keep, ...consent })
    const upload = await this.#upload(job, content.files, { name, keep: keep ?? 'inherit', ...consent, metadata })
    failIfIncomplete(upload.singleCopy, upload.singleCopy && UNFINISHED)
    return { id: versionIdOf(upload), name, cid: upload.cid }
  }

  async #asVersion(job: Job, plan: Plan): Promise<void> {
    const { name, site, previous } = plan
    // Listings end before the new version is served, and start after it, so that they show no other version.
    if (plan.hasListings === false) await setListings(job, name, plan.existing, false)
    let version: Pick<PinRequest, 'id' | 'name' | 'cid'>
    try {
      version = await this.#setVersion(job, plan)
    } catch (err) {
      // Only the first use of named pins finds out whether every member has them.
      if (isUnsupported(err) && !needsSite(job, site)) return this.#asOrdinaryPin(job, name, err.message)
      throw err
    }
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

  async #upload(job: Job, files: SiteFiles, pin: Partial<AddOptions>): Promise<Upload> {
    const { client, replication, userAllocations } = job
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
      hidden: job.allowsHidden,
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

/** If the path cannot be read for another reason, the upload says why. */
function requirePath(path: string): void {
  try {
    lstatSync(nativePath(path))
  } catch (err) {
    if (!(err instanceof Error && 'code' in err && (err.code === 'ENOENT' || err.code === 'ENOTDIR'))) return
    throw new ClientError(
      `reading ${quoted(path)}`,
      'no such file or directory. Fix: check the path. To publish the content of a pin or a CID, add --stored',
    )
  }
}

type SelectionFlags = IgnoreFlags & { hidden: boolean }

function localContent(path: string, flags: SelectionFlags): LocalContent & Pick<SiteFiles, 'notes'> {
  requirePath(path)
  const { ignores, warnings } = ignoreRulesOf(withoutIgnored([path], readRules(flags)).rules, [path])
  const files = siteFiles(path, { hidden: flags.hidden, ignores })
  const isFolder = statSync(nativePath(path)).isDirectory()
  return { files, name: basename(resolve(path)), isFolder, notes: [...warnings(), ...files.notes] }
}

/** Ignoring such a flag would publish what the user meant to leave out. */
function refuseUploadFlags(path: string, flags: SelectionFlags): void {
  if (flags.ignore.length > 0 || flags['ignore-rules-path'].length > 0)
    throw new ClientError(
      '',
      `${quoted(path)} is stored content, of which nothing can be left out. Fix: publish a copy from "get"`,
    )
}

function expiryArgument(flags: Record<'expire-in' | 'name', string | undefined>, nowMs: number): number | undefined {
  const text = flags['expire-in']
  if (text === undefined) return undefined
  if (flags.name !== undefined)
    throw new ClientError('', 'a site cannot expire. Fix: omit --name to get a link that does, or use "sites rm" later')
  const at = expireArgument(text, nowMs)
  // With an unset shell variable, the link would otherwise stay for good.
  if (at === undefined || millisOf(at) <= nowMs)
    throw new ClientError('', `--expire-in is ${quoted(text)}, but must be a positive duration such as 24h`)
  return millisOf(at)
}

function requireExpiry(gateway: GatewayInfo): void {
  if (!gateway.isPublishedOnly)
    throw new ClientError('', `the link cannot expire, because ${SERVES_ALL}. Fix: ${SERVES_ALL_FIX}`)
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
