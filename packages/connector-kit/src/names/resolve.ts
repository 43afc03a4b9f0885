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
import { bestRecord } from './record.ts'

/** Kubo's limit. */
const NAMES_MAX = 32
/** Each segment costs a block, which may come from the network. */
const SEGMENTS_MAX = 256

/** What a node contributes to the lookup of a name. */
export interface NameSource {
  /** The records that the network has for a key. They need not be verified. */
  ipnsRecords(key: CID): Promise<readonly Uint8Array[]>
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
    const key = CID.parse(root)
    const { value, sequence } = await bestRecord(key, await source.ipnsRecords(key))
    return { target: parseNamePath(value), sequence }
  } catch (cause) {
    signal.throwIfAborted()
    if (isClusterError(cause, 'IPFS_UNREACHABLE')) throw cause
    const why = `cannot resolve /ipns/${root}: ${escapeControls(errorText(cause).slice(0, 1_000))}`
    throw new ClusterError('IPFS_FAILED', { why }, { cause })
  }
}

export async function resolveChain(path: string, source: NameSource, signal: AbortSignal): Promise<ResolvedName> {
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
