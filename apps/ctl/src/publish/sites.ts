/** What `publish` and the `sites` commands share. */

import { Flags } from '@cluster/cli'
import { type GatewayInfo, PinKey, type PinRequest, type Site, type WantedSite } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { ClientError, EXIT } from '../client-error.ts'
import type { Session } from '../commands/base-command.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { shellWord } from '../format/shell.ts'
import { addressText } from '../format/sites.ts'
import { quoted, requestsNamed } from '../pin-names.ts'
import { StatusLine } from '../status-line.ts'
import { requireGateway } from '../unknown-route.ts'
import { poll, realStopwatch, waitForRequest } from '../wait.ts'

/** `--host` is taken: it selects the API, and a site's host in its place would be sent the credentials. */
export const addressFlags = {
  subdomain: Flags.string({
    helpValue: 'LABEL',
    exclusive: ['domain'],
    description: 'Publish under this subdomain of the gateway. Default: the name',
  }),
  domain: Flags.string({
    helpValue: 'HOST',
    description: 'Publish under this host name, such as www.example.org, whose DNS record points to the gateway',
  }),
}

export const listingFlag = {
  listing: Flags.boolean({
    allowNo: true,
    description: 'Serve directory listings and archives even if the site has an index.html. Default: as before, or no',
  }),
}

export const hiddenFlag = {
  hidden: Flags.boolean({ description: 'Let a site serve the hidden entries of the content, but not .git and .env' }),
}

/** The metadata with which the peer publishes hidden entries. */
export const hiddenConsent = (isGiven: boolean) => (isGiven ? { [PinKey.publishHidden]: 'true' } : {})

/** A peer of a release before 2.0.0 would publish private files unchecked, and would never let a link expire. */
export function requireContentCheck({ checksContent }: GatewayInfo): void {
  if (!checksContent)
    throw new ClientError(
      '',
      'the contacted peer runs a release before 2.0.0, which cannot check what it publishes. Fix: upgrade it',
    )
}

/** Like `requireContentCheck`, if the named pin has a site. The token may lack the scope to tell. */
export async function requireCheckIfSite(session: Session, name: string): Promise<void> {
  const [gateway, sites = []] = await Promise.all([session.client.gateway(), session.client.sites()]).catch(
    (err: unknown) => {
      if (err instanceof RestError) return []
      throw err
    },
  )
  if (gateway !== undefined && sites.some((site) => site.name === name)) requireContentCheck(gateway)
}

export const note = (text: string): void => void process.stderr.write(`${text}\n`)

export function wantedSite(
  name: string,
  flags: Partial<Record<'subdomain' | 'domain', string | undefined>> & { readonly listing?: boolean | undefined },
): WantedSite {
  // With an unset shell variable, the site would otherwise appear at the default address.
  for (const flag of ['subdomain', 'domain'] as const)
    if (flags[flag] === '') throw new ClientError('', `--${flag} is empty`)
  return { name, label: flags.subdomain, host: flags.domain, hasListings: flags.listing }
}

/** If the name is no valid subdomain, the error names the flags that choose another address. */
export async function setSite({ client }: Session, site: WantedSite, options: { isDryRun?: boolean } = {}) {
  try {
    if (site.hasListings === false && (await client.setSite(site, { isDryRun: true })).hasListings !== false)
      throw new ClientError('', 'the contacted peer always serves listings. Fix: upgrade it, or omit --no-listing')
    return await client.setSite(site, options)
  } catch (err) {
    if (!(err instanceof RestError && err.code === 'BAD_REQUEST') || (site.label ?? site.host) !== undefined) throw err
    throw new RestError(err.status, `${err.message} (see --subdomain and --domain)`, err.code, { cause: err })
  }
}

type NamedPin = Pick<PinRequest, 'account' | 'name'>

/** The sites that serve a named pin, those with a host of their own first. */
export async function sitesOf({ client }: Session, { account, name }: NamedPin, signal?: AbortSignal) {
  const all = await requireGateway(client.sites({ signal }))
  const own = all.filter((site) => site.account === account && site.name === name)
  return [...own.filter(({ host }) => host !== undefined), ...own.filter(({ host }) => host === undefined)]
}

/** Says where a new version becomes public. The version is set already, and its token may lack the scope to list sites. */
export async function noteSites(session: Session, version: PinRequest): Promise<void> {
  const sites = await sitesOf(session, version).catch((err: unknown) => {
    if (err instanceof RestError) return []
    throw err
  })
  const addresses = escapeForTerminal(sites.map(addressText).join(', '))
  if (sites.length > 0)
    note(`${quoted(version.name)} is a website: once replicated, this version is public at ${addresses}`)
}

/** Turns listings on or off at these addresses of a named pin. */
export async function setListings(session: Session, name: string, sites: readonly Site[], hasListings: boolean) {
  for (const { host, subdomain } of sites.filter((site) => (site.hasListings ?? true) !== hasListings))
    await setSite(session, { name, host, label: subdomain?.split('.', 1)[0], hasListings })
}

/** Calls `wait` with what is left of `timeoutMs`, of which 0 means no limit. */
export function sharedTimeout(timeoutMs: number) {
  const end = realStopwatch.elapsed() + timeoutMs
  return async <T>(doing: string, wait: (leftMs: number) => Promise<T>): Promise<T> => {
    const line = new StatusLine()
    line.show(doing)
    try {
      return await wait(timeoutMs && Math.max(end - realStopwatch.elapsed(), 1))
    } finally {
      line.clear()
    }
  }
}

/** Waits until a version is replicated. Throws ClientError, which says what becomes of the version. */
export async function waitForVersion(
  { client }: Session,
  version: Pick<PinRequest, 'id' | 'name' | 'cid'>,
  timeoutMs: number,
): Promise<PinRequest> {
  try {
    return await waitForRequest(client, version, timeoutMs)
  } catch (err) {
    const { name, cid } = version
    const doing = 'waiting for the replicas'
    if (err instanceof RestError && err.code === 'REQUEST_NOT_FOUND')
      throw new ClientError(doing, `${quoted(name)} has been changed by another command in the meantime`)
    if (!(err instanceof ClientError && err.exitCode === EXIT.waitTimeout)) throw err
    const fate = `The version will be served once it is replicated. "status ${cid}" shows the peers that lack it, and "pin rm ${shellWord(name)} --cid ${cid}" cancels it`
    throw new ClientError(doing, `${err.message}. ${fate}`, err.exitCode)
  }
}

/** Waits until the sites of a pinned version serve it, and returns them. Throws ClientError if they never will. */
export const waitUntilServed = (session: Session, version: PinRequest, timeoutMs: number): Promise<readonly Site[]> =>
  poll(timeoutMs, realStopwatch, async (signal) => {
    const { name, cid } = version
    const sites = await sitesOf(session, version, signal)
    if (sites.length > 0 && sites.every((site) => site.cid === cid)) return sites
    const failed = (why: string) => new ClientError('waiting for the site', `${quoted(name)} ${why} in the meantime`)
    if (sites.length === 0) throw failed('has lost its site')
    const newest = (await requestsNamed(session, name)).versions.find(({ status }) => status === 'pinned')
    if (newest?.cid !== cid) throw failed(newest === undefined ? 'has been removed' : `has been set to ${newest.cid}`)
    return undefined
  })

/** Prints the first URL, which is all that a script gets from standard output. */
export function printPublished(
  { out }: Session,
  urls: readonly string[],
  { cid, name }: Pick<PinRequest, 'cid'> & { readonly name?: string },
): void {
  const [url, ...others] = urls
  if (out.isJson) out.json(JSON.stringify({ url: url ?? null, urls, cid, name: name ?? null }))
  else {
    for (const other of others) note(`also at ${escapeForTerminal(other)}`)
    if (url !== undefined) out.line(escapeForTerminal(url))
  }
}
