/** The gateway, the sites that it serves, and takedowns. */

import type { GatewayInfo, Site, SiteAddress, Takedown, WantedSite } from '../../gateway.ts'
import type { ChangeOptions } from '../../runtime.ts'
import { collected, one, operation, route, signature } from '../operation.ts'
import { argument, DRY_RUN, option } from '../parameters.ts'
import * as s from '../schema.ts'
import { GROUP } from './history.ts'

const string = s.plainString

const gatewayInfo = s.named('GatewayInfo', () =>
  s.object<GatewayInfo>({
    url: s.nullable(string, 'where browsers reach the gateway; null if the peer has none'),
    isSiteHost: s.keyed(
      'site_host',
      s.optional(s.boolean, "whether a site has the URL's host, which then serves no CIDs"),
    ),
    hasSubdomains: s.keyed('subdomains', s.doc(s.boolean, "whether it serves subdomains of the URL's host")),
    domains: s.optional(s.strings(string), 'all domains whose subdomains it serves'),
    isPublishedOnly: s.keyed('published_only', s.optional(s.boolean, 'true if it serves only what was published')),
    checksContent: s.keyed('checks_content', s.optional(s.boolean, 'true if the peer checks what is published')),
  }),
)

const site = s.named('Site', () =>
  s.convert(
    s.object({
      host: s.optional(string, 'the host name, unless the site has a subdomain'),
      subdomain: s.optional(string, 'what precedes each domain of the gateway, such as blog or blog.alice'),
      account: string,
      name: s.optional(string, 'the named pin; absent for a host that the account has been given, but does not use'),
      cid: s.optional(s.cid, 'the version that is served; absent until one is replicated'),
      hasListings: s.keyed(
        'listing',
        s.optional(s.boolean, 'whether it serves listings and archives despite an index page'),
      ),
    }),
    ({ host, subdomain, account, name, cid, hasListings }: Site) => ({
      host,
      subdomain,
      account,
      name,
      cid,
      hasListings,
    }),
    ({ host, subdomain = '', ...others }): Site => ({ ...(host === undefined ? { subdomain } : { host }), ...others }),
  ),
)
const siteList = s.named('SiteList', () => s.list(site))

const share = s.named('Share', () =>
  s.struct({
    cid: s.cid,
    account: string,
    name: s.doc(s.string, 'the name of its pin, which may be empty'),
    fileName: s.optional(s.string, 'the name under which it was uploaded, if its pin has recorded that'),
    expiresAt: s.optional(s.timeMs, 'when the share or its pin expires'),
  }),
)
/** Content that one owner has published by its CID. */
export interface Share extends s.Infer<typeof share> {}

const takedown = s.named('Takedown', () =>
  s.convert(
    s.object({
      path: s.optional(string, 'the blocked path, unless this is a list'),
      site: s.optional(s.object({ account: string, name: string }), 'the named pin, for a path of a site'),
      files: s.optional(s.strings(string), 'the CIDs that the site had at the path, which are blocked everywhere'),
      stillBlocked: s.keyed(
        'still_blocked',
        s.optional(string, 'when unblocking: a path of the same content that another takedown or a list blocks'),
      ),
      list: s.optional(string, 'the name of an imported list'),
      cid: s.optional(s.cid, 'the content of the list'),
      rules: s.optional(s.count, 'the number of rules in the list'),
      reason: string,
      createdAt: s.withDefault(s.doc(s.timeMs, 'when the path was blocked, or the list was imported'), 0),
    }),
    (value: Takedown) => ({
      path: undefined,
      list: undefined,
      cid: undefined,
      rules: undefined,
      site: undefined,
      files: undefined,
      stillBlocked: undefined,
      ...value,
    }),
    ({ path = '', list, cid = '', rules = 0, ...others }): Takedown => ({
      ...(list === undefined ? { path } : { list, cid, rules }),
      ...others,
    }),
  ),
)
const takedownList = s.named('TakedownList', () => s.list(takedown))

const NAME = option.string('name', 'name', 'the named pin, which need not exist yet; required')
const LABEL = option.string('label', 'label', 'the first label of the subdomain; the default is the name')
const HOST = option.string('host', 'host', 'a host name of its own, such as www.example.org')
const LISTING = option.custom(
  option.boolean(
    'listing',
    'hasListings',
    'serve directory listings and archives even if there is an index page; the default is as before, or false',
  ),
  {
    expected: 'true or false',
    parse: (text) => [true, false].find((value) => String(value) === text),
    format: (isOn: boolean) => String(isOn),
  },
)
const HIDDEN = option.boolean('hidden', 'allowsHidden', 'also publish the hidden entries of the versions')
const SUBDOMAIN = option.string('subdomain', 'subdomain', 'the subdomain, such as blog or blog.alice')
const SITE_NAME = option.string('name', 'name', 'the named pin; required')
const SITE_OWNER = option.string('account', 'account', "its account; the default is the caller's")
const ACCOUNT = option.string('account', 'account', 'the account that may use the host; required')
const PATH = option.string('path', 'path', 'a CID, /ipfs/CID/path, /ipns/HOST/path or a URL; required')
const REASON = option.string('reason', 'reason', 'a note that only administrators see')

export const GATEWAY_OPERATIONS = {
  gateway: route('GET /gateway', 'any', 'Get the URL of the gateway of this peer.', one(gatewayInfo)),
  sites: operation(
    'GET /sites',
    'read',
    'List the sites and hosts of the account or, for an administrator, of all accounts.',
    one(siteList),
    { isStrict: true, handler: 'sites.list' },
  ),
  shares: operation(
    'GET /shares',
    'read',
    'List the content that the account or, for an administrator, any account has published by its CID.',
    collected(share),
    {
      query: [option.string('cid', 'cid', 'only this CID; without it, the peer reads all pins')],
      handler: 'sites.shares',
    },
  ),
  /** It tells no more than a request to a gateway does. */
  link: operation(
    'GET /shares/:hash',
    'read',
    'Tell whether the link to a CID works, regardless of which owner has published it. An account must have pinned it.',
    one(
      s.named('Link', () =>
        s.struct({
          cid: s.cid,
          isServed: s.keyed('served', s.doc(s.boolean, 'true if it is published by its CID, and not taken down')),
        }),
      ),
    ),
    { handler: 'sites.link' },
  ),
  /** The named pin need not exist yet. The site serves its newest replicated version. Idempotent. Throws HOST_REFUSED. */
  setSite: operation(
    'POST /sites',
    'pin and unpin',
    'Publish a named pin under a subdomain of the gateway, or under a host name.',
    one(site),
    {
      query: [NAME, LABEL, HOST, LISTING, HIDDEN, DRY_RUN],
      handler: 'sites.set',
      signature:
        signature<(wanted: WantedSite, options?: { readonly isDryRun?: boolean } & ChangeOptions) => Promise<Site>>(),
    },
  ),
  /** Throws SITE_NOT_FOUND. */
  removeSite: operation(
    'DELETE /sites',
    'pin and unpin',
    'Stop serving a site at one host or subdomain. Its other addresses and its named pin stay.',
    one(site),
    {
      query: [HOST, SUBDOMAIN, GROUP],
      handler: 'sites.remove',
      signature: signature<(address: SiteAddress, options?: ChangeOptions) => Promise<Site>>(),
    },
  ),
  /** Throws SITE_NOT_FOUND. */
  stopSite: operation(
    'DELETE /sites/all',
    'pin and unpin',
    'Stop serving a named pin at all of its hosts and subdomains, and list those. The named pin stays.',
    one(siteList),
    { query: [argument(SITE_NAME), SITE_OWNER, GROUP], handler: 'sites.stop' },
  ),
  grantHost: operation('POST /sites/grants', 'admin', 'Let an account publish under a host name.', one(site), {
    query: [argument(HOST), argument(ACCOUNT)],
    managesAccounts: true,
    handler: 'sites.grant',
  }),
  takedowns: operation(
    'GET /denylist',
    'admin',
    'List the blocked paths and the imported denylists.',
    one(takedownList),
    {
      isStrict: true,
      handler: 'takedowns.list',
    },
  ),
  /** If the file of a site cannot be read, this blocks its path and then throws CONTENT_UNAVAILABLE. */
  blockPath: operation(
    'POST /denylist',
    'admin',
    'Block a path, and everything below it, on the gateways of all peers.',
    one(takedown),
    { query: [argument(PATH), REASON], handler: 'takedowns.block' },
  ),
  /** Throws TAKEDOWN_NOT_FOUND. */
  unblockPath: operation('DELETE /denylist', 'admin', 'Lift the takedown of a path.', one(takedown), {
    query: [argument(PATH)],
    handler: 'takedowns.unblock',
  }),
  importDenylist: operation(
    'POST /denylist/lists/:name',
    'admin',
    'Import a list in the compact denylist format, in place of any list with this name.',
    one(takedown),
    {
      body: 'text',
      handler: 'takedowns.importList',
      signature:
        signature<(name: string, text: AsyncIterable<Uint8Array>, options?: ChangeOptions) => Promise<Takedown>>(),
    },
  ),
  removeDenylist: operation('DELETE /denylist/lists/:name', 'admin', 'Remove an imported denylist.', one(takedown), {
    handler: 'takedowns.removeList',
  }),
} as const
