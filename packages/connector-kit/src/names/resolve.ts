import {
  type CidText,
  ClusterError,
  errorText,
  escapeControls,
  isClusterError,
  type ResolvedName,
} from '@cluster/interface'
import { CID } from 'multiformats/cid'
import { lookUpDnsLink } from './dnslink.ts'
import { type NamePath, parseNamePath } from './path.ts'

/** Kubo's limit. */
const NAMES_MAX = 32
/** Each segment costs a block, which may come from the network. */
const SEGMENTS_MAX = 256

/** What a node contributes to the lookup of a name. */
export interface NameSource {
  /** The newest record of a key, with its signature and expiry verified. Throws if there is none. */
  ipnsRecord(key: CID): Promise<{ readonly value: string; readonly sequence: bigint }>
  /** The path in a domain's DNSLink, not resolved any further. Default: the system's DNS servers are asked. */
  dnsLink?(domain: string): Promise<string>
  /** Resolves `/ipfs/CID/PATH`. */
  resolve(path: string): Promise<CidText>
}

async function lookUp(
  { kind, root }: NamePath,
  source: NameSource,
  signal: AbortSignal,
): Promise<{ target: NamePath; sequence?: bigint }> {
  try {
    if (kind === 'domain')
      return { target: parseNamePath(await (source.dnsLink?.(root) ?? lookUpDnsLink(root, signal))) }
    const { value, sequence } = await source.ipnsRecord(CID.parse(root))
    return { target: parseNamePath(value), sequence }
  } catch (cause) {
    signal.throwIfAborted()
    if (isClusterError(cause, 'IPFS_UNREACHABLE')) throw cause
    const why = `cannot resolve /ipns/${root}: ${escapeControls(errorText(cause).slice(0, 1_000))}`
    throw new ClusterError('IPFS_FAILED', { why }, { cause })
  }
}

/**
 * Follows IPNS records and DNSLinks from `/ipns/NAME/PATH` to a CID, and caches nothing. Throws BAD_REQUEST for an
 * invalid path, and IPFS_FAILED if a lookup fails.
 */
export async function resolveName(path: string, source: NameSource, signal: AbortSignal): Promise<ResolvedName> {
  let at = parseNamePath(path)
  const name = at.root
  const failure = (problem: string) =>
    new ClusterError('IPFS_FAILED', { why: `cannot resolve /ipns/${name}: ${problem}` })
  const records: { key: string; sequence: bigint }[] = []
  const seen = new Set<string>()
  while (at.kind !== 'cid') {
    if (seen.has(at.root)) throw failure(`${at.root} leads back to itself`)
    if (seen.add(at.root).size > NAMES_MAX) throw failure(`it leads through more than ${NAMES_MAX} names`)
    const { target, sequence } = await lookUp(at, source, signal)
    if (sequence !== undefined) records.push({ key: at.root, sequence })
    at = { ...target, segments: [...target.segments, ...at.segments] }
    if (at.segments.length > SEGMENTS_MAX) throw failure(`its path has more than ${SEGMENTS_MAX} segments`)
  }
  const cid = at.segments.length === 0 ? at.root : await source.resolve(`/ipfs/${at.root}/${at.segments.join('/')}`)
  return { cid, records }
}
