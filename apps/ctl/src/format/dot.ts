import type { ConnectGraph, PeerId } from '@cluster/interface'

/** A graph node: its name in the DOT file, and its attributes. */
interface Node {
  name: string
  attributes: string
}

const escapeHtml = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
const shortOf = (id: PeerId): string => `${id.slice(0, 2)}*${id.slice(-6)}`

interface NodeStyle {
  title: string
  subtitle: string
  color: string
  shape: string
  more?: string
}

function attributesOf(group: PeerId, { title, subtitle, color, shape, more = '' }: NodeStyle): string {
  const label = `< <B> ${escapeHtml(title)} </B> <BR/> <B> ${escapeHtml(subtitle)} </B> >`
  return (
    `[label=${label} group="${group}" color="${color}" style="filled" colorscheme="x11" ` +
    `fontcolor="black" fontname="Arial" shape="${shape}" ${more}]`
  )
}

function clusterNodes({ clusterId, clusterLinks, clusterTrustLinks, idToPeername }: ConnectGraph): Map<PeerId, Node> {
  const nodes = new Map<PeerId, Node>()
  for (const id of [...clusterLinks.keys()].sort()) {
    const isSelf = id === clusterId
    const isTrusted = clusterTrustLinks.get(id) === true
    const style = {
      title: idToPeername.get(id) ?? '',
      subtitle: shortOf(id),
      color: isSelf || isTrusted ? 'orange' : 'darkorange3',
      shape: 'box3d',
      more: isSelf ? 'peripheries="2" ' : '',
    }
    nodes.set(id, { name: `${isTrusted && !isSelf ? 'T' : 'C'}${nodes.size}`, attributes: attributesOf(id, style) })
  }
  return nodes
}

/** The connections between the IPFS daemons in the graph. */
function ipfsLinks({ ipfsLinks: links }: ConnectGraph, allIpfsPeers: boolean): ReadonlyMap<PeerId, readonly PeerId[]> {
  if (!allIpfsPeers) return new Map([...links].map(([id, peers]) => [id, peers.filter((peer) => links.has(peer))]))
  const others = [...links.values()].flat().filter((peer) => !links.has(peer))
  return new Map([...links, ...others.map((peer): [PeerId, readonly PeerId[]] => [peer, []])])
}

/**
 * Returns the graph nodes for the IPFS daemons. A cluster peer that reports no daemon gets a placeholder node labelled
 * "Errored". The placeholder is keyed by the ID of that cluster peer.
 */
function ipfsNodes(graph: ConnectGraph, ids: Iterable<PeerId>): Map<PeerId, Node> {
  const nodes = new Map<PeerId, Node>()
  const add = (id: PeerId, subtitle: string, color: string) => {
    const attributes = attributesOf(id, { title: 'IPFS', subtitle, color, shape: 'cylinder' })
    nodes.set(id, { name: `I${nodes.size}`, attributes })
  }
  for (const id of [...ids].sort()) add(id, shortOf(id), 'turquoise3')
  for (const id of [...graph.clusterLinks.keys()].sort())
    if (!graph.clusterToIpfs.has(id)) add(id, 'Errored', 'firebrick1')
  return nodes
}

const subgraph = (rank: string, nodes: ReadonlyMap<PeerId, Node>): string[] => [
  'subgraph  {',
  `rank="${rank}"`,
  ...[...nodes.values()].map(({ name, attributes }) => `${name} ${attributes}`),
  '}',
]

/** The edges, sorted by source node. Edges to nodes outside the graph are omitted. */
function edges(
  links: ReadonlyMap<PeerId, readonly PeerId[]>,
  from: ReadonlyMap<PeerId, Node>,
  to: ReadonlyMap<PeerId, Node>,
): string[] {
  return [...from].flatMap(([id, { name }]) =>
    (links.get(id) ?? []).flatMap((peer) => {
      const end = to.get(peer)
      return end === undefined ? [] : [`${name} -> ${end.name}`]
    }),
  )
}

/** Writes the connections of a cluster in the DOT language (docs/internals/go/cli.md#the-graph-of-connections). */
export function graphDot(graph: ConnectGraph, { allIpfsPeers = false } = {}): string {
  const swarm = ipfsLinks(graph, allIpfsPeers)
  const peers = clusterNodes(graph)
  const daemons = ipfsNodes(graph, swarm.keys())
  const ownDaemon = [...peers].flatMap(([id, { name }]) => {
    const ipfs = graph.clusterToIpfs.get(id)
    const daemon = daemons.get(ipfs ?? id)
    return daemon === undefined ? [] : [`${name} -> ${daemon.name}${ipfs === undefined ? ' [style="dotted"]' : ''}`]
  })
  return [
    'digraph cluster {',
    '/* The nodes of the connectivity graph */',
    '/* The cluster-service peers */',
    ...subgraph('min', peers),
    '',
    '/* The ipfs peers */',
    ...subgraph('max', daemons),
    '',
    '/* Edges representing active connections in the cluster */',
    '/* The connections among cluster-service peers */',
    ...edges(graph.clusterLinks, peers, peers),
    '',
    '/* The connections between cluster peers and their ipfs daemons */',
    ...ownDaemon,
    '',
    '/* The swarm peer connections among ipfs daemons in the cluster */',
    ...edges(swarm, daemons, daemons),
    '}',
  ].join('\n')
}
