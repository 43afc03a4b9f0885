import {
  type AddedOutput,
  type Alert,
  type Bandwidth,
  type ConnectGraph,
  type GlobalPinInfo,
  type Metric,
  type PeerInfo,
  type PeerPinStatus,
  type Pin,
  pinOf,
  type RepoGc,
  STATUS_NAMES,
  TrackerStatus,
} from '@cluster/interface'

/**
 * Parses the recorded text output of Go's ipfs-cluster-ctl back into values. The tests use these values to reconstruct
 * the API responses behind that output.
 */

/** Peer ids by name. */
export type PeerIds = Readonly<Record<string, string>>

/** Splits the text into items: each starts at a line matching `start` and includes the following lines. */
function blocks(text: string, start: RegExp): string[] {
  const found: string[] = []
  for (const line of text.split('\n')) {
    if (start.test(line)) found.push(line)
    else if (found.length > 0) found.push(`${found.pop()}\n${line}`)
  }
  return found.map((block) => block.replace(/\n$/, ''))
}

/** The capture groups of a match. Throws if there is no match. */
function groups(pattern: RegExp, text: string): string[] {
  const match = pattern.exec(text)
  if (match === null) throw new Error(`${JSON.stringify(text)} does not match ${pattern}`)
  return match.slice(1).map((group) => group ?? '')
}

const nanos = (time: string): bigint => {
  const [second = '', fraction = ''] = time.replace(/Z$/, '').split('.')
  return BigInt(Date.parse(`${second.replace(' ', 'T')}Z`)) * 1_000_000n + BigInt(fraction.padEnd(9, '0'))
}

export const readPeers = (text: string): PeerInfo[] => blocks(text, /^12D3\w+ \| /).map(readPeer)

function readPeer(block: string): PeerInfo {
  const [first = '', ...lines] = block.split('\n')
  const [id = '', rest = ''] = groups(/^(\S+) \| ([\s\S]*)$/, block)
  const none = { addresses: [], clusterPeers: [], clusterPeersAddresses: [], version: '', commit: '', peername: '' }
  const ipfs = { id: undefined, addresses: [], error: '' }
  if (rest.startsWith('ERROR: ')) {
    const error = rest.slice('ERROR: '.length)
    return { ...none, id, rpcProtocolVersion: '', error, ipfs }
  }
  const [, peername = '', others = ''] = groups(/^(\S+) \| (.*) \| Sees (-?\d+) other peers$/, first)
  const ipfsAt = lines.findIndex((line) => line.startsWith('  > IPFS'))
  const addresses = (from: string[]) => from.filter((line) => line.startsWith('    - ')).map((line) => line.slice(6))
  const [error = '', ipfsId = ''] = groups(/^ {2}> IPFS(?: ERROR: (.*)|: (.*))$/, lines[ipfsAt] ?? '')
  return {
    ...none,
    id,
    peername,
    addresses: addresses(lines.slice(0, ipfsAt)),
    clusterPeers: Array.from({ length: Number(others) + 1 }, () => id),
    rpcProtocolVersion: '',
    error: '',
    ipfs: { id: ipfsId || undefined, addresses: addresses(lines.slice(ipfsAt)), error },
  }
}

export const readStatuses = (text: string, ids: PeerIds): GlobalPinInfo[] =>
  blocks(text, /^\w{20,}( \| .*)?:$/).map((block) => {
    const [cid = '', name = ''] = groups(/^(\w+)(?: \| (.*))?:$/m, block)
    const peers = blocks(block, /^ {4}> /).map((line) => readStatus(line, ids))
    const created = 0n
    return { cid, name, allocations: [], origins: [], created, metadata: {}, peerMap: new Map(peers) }
  })

function readStatus(line: string, ids: PeerIds): [string, PeerPinStatus] {
  const pattern = /^ {4}> (.{20,}?) : ([A-Z_]+)(?:: ([\s\S]*))? \| (\S+Z) \| Attempts: (\d+) \| Priority: (true|false)$/
  const [peer = '', word = '', error = '', time = '', attempts = '', priority] = groups(pattern, line)
  const peername = peer.trimEnd()
  const status = Object.values(TrackerStatus).find((each) => STATUS_NAMES[each] === word.toLowerCase()) ?? 0
  return [
    ids[peername] ?? peername,
    {
      peername,
      ipfsPeerId: undefined,
      ipfsPeerAddresses: [],
      status,
      timestamp: nanos(time),
      error,
      attemptCount: Number(attempts),
      priorityPin: priority === 'true',
    },
  ]
}

const PIN =
  /^(\w+) \| (.*) \| PIN(-DIRECT)? \| Repl\. Factor: (-?\d+)(?:--(-?\d+))? \| Allocations: \[(.*)\] \| (\S+) \| Metadata: (yes|no) \| Exp: (.*) \| Added: (.*)$/

export const readPins = (text: string): Pin[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => {
      const [cid = '', name = '', direct, min = '', max, allocations = '', , metadata, expires = '', added = ''] =
        groups(PIN, line)
      return {
        ...pinOf(cid, {
          name,
          mode: direct ? 'direct' : 'recursive',
          replicationFactorMin: Number(min),
          replicationFactorMax: Number(max || min),
          expireAt: expires === '∞' ? undefined : nanos(expires),
          metadata: metadata === 'yes' ? { key: 'value' } : {},
        }),
        allocations: allocations === 'everywhere' ? [] : allocations.split(' '),
        timestamp: added === 'unknown' ? undefined : nanos(added),
      }
    })

export const readAdded = (text: string): AddedOutput[] =>
  text
    .trimEnd()
    .split(/\n/)
    .map((line) => {
      const [cid = '', name = ''] = line.startsWith('added ') ? groups(/^added (\w+) ?(.*)$/, line) : [line, 'file']
      return { name, cid, bytes: undefined, size: undefined, allocations: undefined }
    })

const UNITS: Readonly<Record<string, number>> = { B: 1, kB: 1e3, MB: 1e6, GB: 1e9 }
const bytesOf = (text: string): bigint => {
  const [value = '', unit = ''] = text.trim().split(' ')
  return BigInt(Math.round(Number(value) * (UNITS[unit] ?? Number.NaN)))
}

const METRIC = { valid: true, partitionable: false, receivedAt: 0n }

/** Converts "N seconds from now" to a timestamp. Adds half a second, so that it still prints as N a moment later. */
const fromNow = (seconds: string, nowMs: number): bigint => BigInt(nowMs + Number(seconds) * 1000 + 500) * 1_000_000n
const ago = (seconds: string, nowMs: number): bigint => BigInt(nowMs - Number(seconds) * 1000) * 1_000_000n

export const readMetrics = (text: string, nowMs: number): Metric[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => {
      const [peer = '', name = '', value = '', seconds = ''] = groups(
        /^(\S+) \| (\w+): (.*) \| Expires in: (\d+) seconds from now$/,
        line,
      )
      const weight = name === 'freespace' ? bytesOf(value) : 0n
      return { ...METRIC, peer, name, value, weight, expire: fromNow(seconds, nowMs) }
    })

export const readAlerts = (text: string, nowMs: number): Alert[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => {
      const [peer = '', name = '', expired = '', triggered = ''] = groups(
        /^(\S+): (\w+)\. Expired at: (\d+) seconds ago\. Triggered at: (\d+) seconds ago$/,
        line,
      )
      return {
        ...METRIC,
        peer,
        name,
        value: '',
        weight: 0n,
        expire: ago(expired, nowMs),
        triggeredAt: ago(triggered, nowMs),
      }
    })

export const readBandwidth = (text: string): Map<string, Bandwidth> =>
  new Map(
    text
      .trimEnd()
      .split('\n')
      .map((line) => {
        const [protocol = '', totalIn = '', totalOut = '', rateIn, rateOut] = groups(
          /^ *(\S*): In: (.{7})\. Out: (.{7})\. RateIn: (.*)B\/s\. RateOut: (.*)B\/s$/,
          line,
        )
        return [
          protocol,
          { totalIn: bytesOf(totalIn), totalOut: bytesOf(totalOut), rateIn: Number(rateIn), rateOut: Number(rateOut) },
        ]
      }),
  )

export const readGc = (text: string, ids: PeerIds): RepoGc[] =>
  blocks(text, /^(?! )\w+ +(\||$)/).map((block) => {
    const [head = '', list = ''] = block.split('\n  > CIDs:')
    const [name = '', error = ''] = groups(/^(\w+) +(?:\| ERROR: ([\s\S]*))?$/, head)
    const keys = [...list.matchAll(/^ {4}- (.*)$/gm)].map(([, key = '']) => ({ key, error: '' }))
    return { peer: ids[name] ?? name, peername: name, keys, more: 0, error }
  })

export function readGraph(dot: string): ConnectGraph {
  const nodes = [...dot.matchAll(/^([CTI])(\d+) \[label=< <B> (.*) <\/B> <BR.* group="(\w+)".*\]$/gm)]
  const idOf = new Map(nodes.map(([, kind, number, , id = '']) => [`${kind}${number}`, id]))
  const [peers = [], daemons = []] = [/[CT]/, /I/].map((kind) => nodes.filter((node) => kind.test(node[1] ?? '')))
  const edges = [...dot.matchAll(/^(\w+) -> (\w+)$/gm)].map(([, from = '', to = '']) => ({ from, to }))
  const links = (from: typeof nodes, to: RegExp): [string, string[]][] =>
    from.map(([, kind, number, , id = '']) => [
      id,
      edges
        .filter((edge) => edge.from === `${kind}${number}` && to.test(edge.to))
        .map((edge) => idOf.get(edge.to) ?? ''),
    ])
  const self = nodes.find(([node]) => node.includes('peripheries'))?.[4] ?? ''
  return {
    clusterId: self,
    idToPeername: new Map(peers.map(([, , , name = '', id = '']) => [id, name])),
    ipfsLinks: new Map(links(daemons, /^I/)),
    clusterLinks: new Map(links(peers, /^[CT]/)),
    clusterTrustLinks: new Map(peers.map(([, , , , id = '']) => [id, true])),
    clusterToIpfs: new Map(links(peers, /^I/).map(([id, [daemon = '']]) => [id, daemon])),
  }
}
