import type { GatewayInfo, Site } from '@cluster/interface'
import { RestError, siteUrl } from '@cluster/rest-api/client'
import { ClientError } from '../client-error.ts'
import type { Session } from '../commands/base-command.ts'
import { escapeForTerminal } from '../format/escape.ts'
import { addressText } from '../format/sites.ts'
import { quoted } from '../pin-names.ts'
import { isUnknownRoute } from '../unknown-route.ts'

interface Known {
  readonly gateway: GatewayInfo
  /** The sites that the caller sees. */
  readonly all: readonly Site[]
  /** The caller's account, whose sites are also found by name. */
  readonly account: string
  readonly isAddressOnly: boolean
}

const listOf = (sites: readonly Site[]): string => escapeForTerminal(sites.map(addressText).join(', '))
const isSameAddress = (a: Site, b: Site): boolean => a.host === b.host && a.subdomain === b.subdomain

/** Finds and removes the sites that the arguments of one `sites rm` stand for. */
export class SiteRemoval {
  readonly #client: Session['client']
  readonly #known: Known
  readonly #group = crypto.randomUUID()
  readonly #removed: Site[] = []

  constructor(client: Session['client'], known: Known) {
    this.#client = client
    this.#known = known
  }

  /** All addresses of the site with this name, or else the one that the text is. Throws ClientError. */
  find(text: string): readonly Site[] {
    const [named, at] = [this.#named(text), this.#at(text)]
    if (named.length === 0) return at === undefined ? [] : [at]
    if (at === undefined || named.includes(at)) return named
    throw new ClientError(
      '',
      `${quoted(text)} is the name of one site, and an address of another. Fix: pass --address with the addresses to end. Those of the named site are ${listOf(named)}`,
    )
  }

  /** Yields the addresses that have ended. An earlier argument may have ended them already. */
  async *remove(text: string): AsyncGenerator<Site> {
    const left = this.find(text).filter((site) => !this.#isRemoved(site))
    const stopped = left.length > 0 && this.#named(text).length > 0 ? await this.#stop(text) : undefined
    for (const each of stopped ?? left) {
      const site = stopped ? each : await this.#client.removeSite(each, { group: this.#group })
      this.#removed.push(site)
      yield site
    }
  }

  /** The site of a removed account is not listed, but its record stays until an administrator removes it. */
  async removeUnlisted(text: string): Promise<Site> {
    for (const address of [{ subdomain: text }, { host: text }])
      try {
        return await this.#client.removeSite(address, { group: this.#group })
      } catch (err) {
        if (!(err instanceof RestError && (err.code === 'SITE_NOT_FOUND' || err.code === 'BAD_REQUEST'))) throw err
      }
    const others = this.#known.all.filter(({ name }) => name === text)
    const fix =
      others.length === 0 ? 'list the sites with "sites ls"' : `pass an address of that named pin: ${listOf(others)}`
    throw new ClientError('', `no site is published at ${quoted(text)}. Fix: ${fix}`)
  }

  /** The other addresses of the sites that have lost one. */
  remaining(): readonly Site[] {
    const hasLostOne = ({ account, name }: Site) =>
      name !== undefined && this.#removed.some((site) => site.account === account && site.name === name)
    return this.#known.all.filter((site) => hasLostOne(site) && !this.#isRemoved(site))
  }

  /** Returns undefined if the peer runs release 2.0.0, which removes only single addresses. */
  async #stop(name: string): Promise<readonly Site[] | undefined> {
    try {
      return await this.#client.stopSite(name, { account: this.#known.account, group: this.#group })
    } catch (err) {
      if (!isUnknownRoute(err)) throw err
      return undefined
    }
  }

  #isRemoved(site: Site): boolean {
    return this.#removed.some((other) => isSameAddress(site, other))
  }

  #named(text: string): readonly Site[] {
    const { all, account, isAddressOnly } = this.#known
    return isAddressOnly ? [] : all.filter((site) => site.account === account && site.name === text)
  }

  /** Finds a site by its host name, its subdomain or its URL. */
  #at(text: string): Site | undefined {
    const { all, gateway } = this.#known
    // The host of a site may also serve links.
    const isLink = /^https?:\/\/[^/]*\/ipfs\/[^/]/i.test(text)
    const wanted =
      (!isLink && /^https?:\/\//i.test(text) && URL.parse(text)?.hostname) || text.toLowerCase().replace(/\.$/, '')
    return (
      all.find(({ host }) => host === wanted) ??
      all.find((each) => each.subdomain === wanted || URL.parse(siteUrl(gateway, each) ?? '')?.hostname === wanted)
    )
  }
}
