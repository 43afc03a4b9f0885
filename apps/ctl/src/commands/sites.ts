import { Args, Flags } from '@cluster/cli'
import { ADMIN_ACCOUNT, nanosOf, type PinRequest, type Share, type Site, TrackerStatus } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { shareUrl, siteUrl } from '@cluster/rest-api/client'
import { cidArgument, eachArgument, requiredArgument } from '../arguments.ts'
import { ClientError } from '../client-error.ts'
import { waitTimeoutFlag } from '../flags.ts'
import { noteFollowing } from '../following.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { shellWord } from '../format/shell.ts'
import { addressText, PUBLIC_COLUMNS, type PublicItem, shareText, siteText } from '../format/sites.ts'
import { Table } from '../format/table.ts'
import { quoted } from '../pin-names.ts'
import { ownShares, removeShare, SERVES_ALL, sharesAt, sharesIfAny } from '../publish/shares.ts'
import { SiteRemoval } from '../publish/site-removal.ts'
import {
  addressFlags,
  hiddenConsent,
  hiddenFlag,
  listingFlag,
  note,
  printPublished,
  requireContentCheck,
  setSite,
  sharedTimeout,
  sitesOf,
  waitForVersion,
  waitUntilServed,
  wantedSite,
} from '../publish/sites.ts'
import { requireSiteUrl, urlsOf } from '../publish/urls.ts'
import { requireGateway } from '../unknown-route.ts'
import { BaseCommand, type Session } from './base-command.ts'
import { nameOf, requireVersions } from './pin/named.ts'

const { codec } = ROUTES.setSite.answer
const shareCodec = ROUTES.shares.answer.codec

export class SitesLs extends BaseCommand {
  static override summary = 'List everything that is public: sites, and links to files and folders'
  static override description = `
A terminal gets a table. Scripts get the sites, and with --all also the links.
Their fields are the subdomain, host name or CID, the account, the name, the CID,
and the URL on the gateway of the contacted peer. An account sees only its own.`
  static override strict = true
  static override flags = { all: Flags.boolean({ description: 'Also list the links when the output is no table' }) }

  async run(): Promise<void> {
    const { flags } = await this.parse(SitesLs)
    const session = await this.session(flags)
    const { client, out } = session
    const isTable = process.stdout.isTTY && !out.isJson
    const [gateway, sites] = await requireGateway(Promise.all([client.gateway(), client.sites()]))
    const shares = isTable || flags.all ? await sharesIfAny(session) : []
    if (!isTable) {
      for (const site of sites) await out.item(site, codec, (shown) => siteText(shown, siteUrl(gateway, site, sites)))
      for (const share of shares)
        await out.item(share, shareCodec, (shown) => shareText(shown, shareUrl(gateway, share)))
      return
    }
    const items: readonly PublicItem[] = [
      ...sites.map((site) => ({
        ...site,
        address: addressText(site),
        url: site.name && siteUrl(gateway, site, sites),
      })),
      ...shares.map((share) => ({ ...share, url: shareUrl(gateway, share) })),
    ]
    // Without a width, no name is cut to make room for a long URL.
    const table = new Table(PUBLIC_COLUMNS, undefined)
    out.line([...items.flatMap((item) => table.add(item)), ...table.flush()].join('\n'))
    if (gateway.url !== undefined && !gateway.isPublishedOnly) note(`Besides, ${SERVES_ALL}.`)
  }
}

export class SitesAdd extends BaseCommand {
  static override summary = 'Serve a named pin under a subdomain or a host name'
  static override description = `
The site serves the newest version of the named pin that is replicated, and
follows "pin set". A named pin can have several addresses. An account's
subdomains end in its name, and it can use only the host names that an
administrator has given it with "sites grant". The peer refuses backups and
versions with .git or .env, and other hidden entries need --hidden.

$ ipfs-cluster-ctl sites add blog
$ ipfs-cluster-ctl sites add blog --domain www.example.org`
  static override argsUsage = '<name>'
  static override args = { name: Args.string() }
  static override strict = true
  static override flags = { ...addressFlags, ...listingFlag, ...hiddenFlag }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(SitesAdd)
    const wanted = { ...wantedSite(nameOf(args.name), flags), allowsHidden: flags.hidden || undefined }
    const session = await this.session(flags)
    const gateway = await requireGateway(session.client.gateway())
    requireContentCheck(gateway)
    await requireVersions(session, wanted.name)
    // Without a gateway or subdomains here, the site may be meant for another peer's gateway.
    if (wanted.host === undefined ? gateway.hasSubdomains : gateway.url !== undefined)
      await requireSiteUrl(session, gateway, [await setSite(session, wanted, { isDryRun: true })])
    const site = await setSite(session, wanted)
    const [url] = await urlsOf(session, gateway, [site])
    session.out.value(site, codec, (shown) => siteText(shown, url))
  }
}

/** Throws ClientError. `versions` are ordered newest first. */
function rollbackTarget(name: string, versions: readonly PinRequest[], to: string | undefined): PinRequest {
  // A version that is still being pinned counts as the current one, since it is about to be served.
  const current = versions.findIndex(({ status }) => status !== 'failed')
  const target =
    to === undefined
      ? versions.slice(current + 1).find(({ status }) => status === 'pinned')
      : versions.find(({ cid }) => cid === to)
  if (target !== undefined) return target
  const list = `"pin versions ${shellWord(name)}"`
  throw new ClientError(
    '',
    to === undefined
      ? `${quoted(name)} has no earlier version that is pinned: see ${list}. Fix: publish the earlier files again, with a --keep of 2 or more`
      : `${to} is not a version of ${quoted(name)}. Fix: choose one from ${list}, or pin it with "pin set"`,
  )
}

/** A version stays `pinned` when its peers go down, and the site would then switch to content that it cannot read. */
async function requireReplica({ client }: Session, { cid }: PinRequest): Promise<void> {
  const { peerMap } = await client.status(cid)
  if (peerMap.values().some(({ status }) => status & (TrackerStatus.pinned | TrackerStatus.sharded))) return
  throw new ClientError(
    '',
    `no reachable peer has ${cid}, so nothing was changed. Fix: start a peer that "status ${cid}" names, or choose another version with --to`,
  )
}

export class SitesRollback extends BaseCommand {
  static override summary = 'Switch a site back to its previous version'
  static override description = `
This command makes the previous replicated version of a named pin the current
one, waits until its sites serve it, and prints the URL. The version that it
leaves becomes the previous one, so a second rollback returns to it. To go back
further, pass --to with a CID from "pin versions".

$ ipfs-cluster-ctl sites rollback blog`
  static override argsUsage = '<name>'
  static override args = { name: Args.string() }
  static override strict = true
  static override flags = {
    to: Flags.string({ helpValue: 'CID', description: 'The version to switch to. Default: the previous one' }),
    ...hiddenFlag,
    'wait-timeout': waitTimeoutFlag('How long to wait for the site'),
  }
  protected override readonly printsValue = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(SitesRollback)
    const name = nameOf(args.name)
    const to = flags.to === undefined ? undefined : cidArgument(flags.to)
    const session = await this.session(flags)
    const { client } = session
    const gateway = await requireGateway(client.gateway())
    const versions = await requireVersions(session, name)
    const target = rollbackTarget(name, versions, to)
    await requireReplica(session, target)
    const hasSite = (await sitesOf(session, target)).length > 0
    // With other options, the version could lose replicas or its expiry.
    const { cid, mode, origins, replicationFactorMin, replicationFactorMax, expiresAt } = target
    const metadata = { ...target.metadata, ...hiddenConsent(flags.hidden) }
    const expireAt = expiresAt === undefined ? undefined : nanosOf(expiresAt)
    const options = { mode, metadata, origins, replicationFactorMin, replicationFactorMax, expireAt }
    const version = await client.setNamedPin(name, cid, options)
    noteFollowing(versions[0], 'no longer follows')
    const within = sharedTimeout(flags['wait-timeout'])
    await within('waiting for the replicas', (ms) => waitForVersion(session, version, ms))
    const sites = hasSite ? await within('waiting for the site', (ms) => waitUntilServed(session, version, ms)) : []
    note(`${quoted(name)} is now ${cid}`)
    if (!hasSite)
      note(`warning: ${quoted(name)} has no site. To make its versions public, run "sites add ${shellWord(name)}"`)
    printPublished(session, await urlsOf(session, gateway, sites), version)
  }
}

export class SitesRm extends BaseCommand {
  static override summary = 'Take sites and links offline, and keep their pins'
  static override description = `
The name of your site ends all of its addresses. A URL from "sites ls", a
subdomain or a host name ends only that one, and the name or CID of a link ends
the link. An administrator also takes back a granted host this way.
The content stays pinned, and a gateway that serves all pins still serves its CID.`
  static override argsUsage = '<name|address>...'
  static override flags = {
    address: Flags.boolean({ description: 'End only the given subdomain or host, even if a site has it as its name' }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(SitesRm)
    const texts = eachArgument(argv, (text) =>
      requiredArgument(text, 'the name or address of a site: "sites ls" lists them'),
    )
    const session = await this.session(flags)
    const { client, out } = session
    const [gateway, all] = await requireGateway(Promise.all([client.gateway(), client.sites()]))
    const account = (await session.caller())?.account?.name ?? ADMIN_ACCOUNT
    const removal = new SiteRemoval(client, { gateway, all, account, isAddressOnly: flags.address })
    const removed = (site: Site) => out.value(site, codec, () => `Removed ${addressText(site)}`)
    // All arguments are checked before the first site that is served is removed.
    const listed: string[] = []
    const links = new Map<string, readonly Share[]>()
    let shares: readonly Share[] | undefined
    for (const text of texts) {
      if (removal.find(text).length > 0) {
        listed.push(text)
        continue
      }
      shares ??= await sharesIfAny(session)
      const found = sharesAt(text, shares)
      if (found.length === 0) removed(await removal.removeUnlisted(text))
      else {
        links.set(text, ownShares(text, found, account))
        listed.push(text)
      }
    }
    await this.forEach(listed, async (text) => {
      if (!links.has(text)) {
        for await (const site of removal.remove(text)) removed(site)
        shares ??= await sharesIfAny(session)
        for (const { cid } of shares.filter(({ name }) => name === text))
          note(`warning: a link with this name still works. To end it, run "sites rm ${escapeForTerminal(cid)}"`)
      }
      for (const share of links.get(text) ?? []) {
        await removeShare(session, gateway, share)
        out.value(share, shareCodec, ({ name, cid }) => `Stopped sharing ${name || cid}`)
      }
    })
    for (const site of removal.remaining())
      note(`${quoted(site.name ?? '')} is still served at ${escapeForTerminal(addressText(site))}`)
  }
}

export class SitesGrant extends BaseCommand {
  static override summary = 'Let an account publish under a host name'
  static override description = `
The cluster does not check who owns a host name, so make sure that the account
does. To take the host back, use "sites rm".

$ ipfs-cluster-ctl sites grant www.example.org alice`
  static override argsUsage = '<host> <account>'
  static override args = { host: Args.string(), account: Args.string() }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(SitesGrant)
    const host = requiredArgument(args.host, 'a host name')
    const account = requiredArgument(args.account ?? flags.account, 'the name of an account')
    const { client, out } = await this.session({ ...flags, account: undefined })
    out.value(await requireGateway(client.grantHost(host, account)), codec, siteText)
  }
}
