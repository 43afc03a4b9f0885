import type { RoutingStatus } from '@cluster/interface'
import { INITIAL_ROUTERS } from '@cluster/ipfs-connector'
import { type Finding, pass, printable, warn } from './finding.ts'

const EMBEDDED = 'ipfs_connector.embedded'
const NETWORK_FIX = "check this machine's DNS, firewall and proxy: the next search tries again"
const RESTART = 'on every peer, and restart them'

/** Reports what the running node has observed. One working member of a list is enough. */
export function routingFindings(statuses: readonly RoutingStatus[] = []): readonly Finding[] {
  const ofKind = (wanted: RoutingStatus['kind']) => statuses.filter(({ kind }) => kind === wanted)
  return [...routerFindings(ofKind('router')), ...dhtFindings(ofKind('bootstrap'), ofKind('dht'))]
}

function routerFindings(routers: readonly RoutingStatus[]): readonly Finding[] {
  if (routers.length === 0) return []
  if (routers.some(mayHaveWrongPath) && !routers.some(({ state }) => state === 'answered')) {
    const fix = `check the URLs in ${EMBEDDED}.routers: the node appends /routing/v1 to each. If they are right, nothing is needed: the warning ends once a router answers the search for a pinned CID that no peer has`
    return [warn('routers', `no router is known to work: ${describe(routers)}`, fix)]
  }
  if (!haveAllFailed(routers)) return [pass('routers', describe(routers))]
  const other = INITIAL_ROUTERS.find((url) => !routers.some(({ name }) => name.startsWith(url)))
  const change = `add another${other === undefined ? '' : `, such as ${other},`} to ${EMBEDDED}.routers ${RESTART}`
  const fix = `check the URLs in ${EMBEDDED}.routers, and ${NETWORK_FIX}. If the routers are gone, ${change}. A router learns the CIDs that the node searches for`
  return [warn('routers', `no router answers: ${describe(routers)}`, fix)]
}

/** Only an answer proves a URL that the operator has chosen. Those that `init` writes need no proof. */
const mayHaveWrongPath = ({ name, state }: RoutingStatus): boolean =>
  state === 'unconfirmed' || ((state === 'unasked' || state === 'asked') && !INITIAL_ROUTERS.includes(name))

function dhtFindings(peers: readonly RoutingStatus[], dhts: readonly RoutingStatus[]): readonly Finding[] {
  if (peers.length === 0) return []
  const text = describe([...dhts, ...peers])
  const change = `list running DHT servers in ${EMBEDDED}.bootstrap ${RESTART}`
  const fix = `${NETWORK_FIX}. If the bootstrap peers are gone, ${change}`
  if (haveAllFailed(dhts)) return [warn('bootstrap', `the node reaches no DHT: ${text}`, fix)]
  if (!haveAllFailed(peers)) return [pass('bootstrap', text)]
  const problem = `no bootstrap peer answers, so only a node that already knows DHT servers can join: ${text}`
  if (!dhts.some(({ state }) => state === 'answered')) return [warn('bootstrap', problem, fix)]
  return [warn('bootstrap', problem, `${change}. The files *dht-peers.json in ${EMBEDDED}.folder list some`)]
}

const haveAllFailed = (statuses: readonly RoutingStatus[]): boolean =>
  statuses.length > 0 && statuses.every(({ state }) => state === 'failed')

function describe(statuses: readonly RoutingStatus[]): string {
  const asked = statuses.filter(({ state }) => state !== 'unasked')
  const unasked = statuses.filter(({ state }) => state === 'unasked').map(({ name }) => name)
  const rest = unasked.length === 0 ? [] : [`not asked since the peer started: ${unasked.join(', ')}`]
  return printable([...asked.map(outcomeOf), ...rest].join('; '))
}

function outcomeOf({ name, state, atMs = 0, error }: RoutingStatus): string {
  const time = new Date(atMs).toISOString()
  if (state === 'asked') return `${name} was first asked at ${time}, and has not answered yet`
  if (state === 'unconfirmed')
    return `${name} has sent nothing but 404, last at ${time}: its path is wrong, or it knows none of the content`
  return `${name} ${state} at ${time}${error === undefined ? '' : ` (${error})`}`
}
