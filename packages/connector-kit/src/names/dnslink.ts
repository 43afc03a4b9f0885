import { Resolver } from 'node:dns/promises'
import { addAbortListener } from 'node:events'
import { errorText } from '@cluster/interface'
import { parseNamePath, quoted } from './path.ts'

const NO_RECORD: readonly unknown[] = ['ENOTFOUND', 'ENODATA']
/** The top-level domains outside ordinary DNS that Kubo's documentation names. Kubo resolves only `.eth` by default. */
const OUTSIDE_DNS = /\.(?:eth|crypto|libre)$/

function isPath(text: string): boolean {
  try {
    parseNamePath(text)
    return true
  } catch {
    return false
  }
}

/** Returns the path in the TXT records of `host`. Each record is a list of strings of at most 255 bytes. */
export function dnsLinkIn(host: string, records: readonly (readonly string[])[]): string {
  const values = records.flatMap((strings) => /^dnslink=([ -~]+)$/.exec(strings.join(''))?.[1]?.trim() ?? [])
  const [path, other] = new Set(values.sort().filter(isPath))
  if (path === undefined) {
    const found = values[0] === undefined ? '' : `, only the invalid ${quoted(values[0])}`
    throw new Error(`${host} has no DNSLink${found}. It needs a TXT record such as dnslink=/ipfs/CID`)
  }
  // Kubo refuses this too. Nothing says which record is the newer one.
  if (other !== undefined)
    throw new Error(`${host} has several DNSLinks: ${quoted(path)}, ${quoted(other)}. Remove all but one`)
  return path
}

function outsideDns(ending: string, cause: unknown): Error {
  const kubo = ending === '.eth' ? 'Kubo' : `a Kubo with a resolver for ${ending} in DNS.Resolvers`
  return new Error(
    `ordinary DNS has no ${ending} names, and an embedded node asks nothing else. ` +
      `Run the peers with ${kubo}, or for today's content, give the whole path to its "ipfs resolve" and use the result`,
    { cause },
  )
}

/** Asks the system's DNS servers for the path that a domain links to. */
export async function lookUpDnsLink(domain: string, signal: AbortSignal): Promise<string> {
  signal.throwIfAborted()
  const host = `_dnslink.${domain}`
  // A resolver of its own has no cached answers, and can be cancelled without failing other lookups.
  const resolver = new Resolver({ timeout: 3_000, tries: 2 })
  using _ = addAbortListener(signal, () => resolver.cancel())
  const records = await resolver.resolveTxt(host).catch((cause: unknown) => {
    // The servers are asked all the same, because they may forward such names.
    const [ending] = OUTSIDE_DNS.exec(domain) ?? []
    if (ending !== undefined) throw outsideDns(ending, cause)
    if (cause instanceof Error && 'code' in cause && NO_RECORD.includes(cause.code)) return []
    throw new Error(`the DNS lookup failed (${errorText(cause)}). Check the DNS servers of the peer's host`, { cause })
  })
  return dnsLinkIn(host, records)
}
