import { type ClusterOverview, isLoopback, type PeerInfo, type PeerOverview } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { isCrdt, isOfflineForMaintenance } from '../health/peers.ts'
import { Empty, Icon, Panel } from './components.tsx'
import { Command, Dialog } from './controls.tsx'
import { Invitations, Invite } from './invitations.tsx'
import { PeerMap } from './peer-map.tsx'
import { PeerTable } from './peer-table.tsx'
import { Pending } from './pending.tsx'
import { usePolled } from './poll.ts'
import { go, route, to } from './route.ts'
import { SearchField } from './search-field.tsx'
import { server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.peers
/** The graph is polled rarely, because building it makes every peer contact every other peer. */
const GRAPH_MS = 20_000
const SETTINGS_MS = 60_000
/** A table with more peers than this gets a search field. */
const UNSEARCHED_MAX = 10

/** An address at which other peers can reach this one. Loopback is the last resort. */
const reachable = ({ addresses }: PeerInfo): string =>
  addresses.find((address) => !isLoopback(address)) ?? addresses[0] ?? '/ip4/…/tcp/9096/p2p/…'

function AddCrdtPeer({ self, onClose }: { self: PeerInfo; onClose: () => void }) {
  const { value: settings, error } = usePolled((signal) => server.peerConfig(self.id, { signal }), SETTINGS_MS)
  // There is no invitation that could carry the kind of IPFS node.
  const ipfs = settings?.some(({ key }) => key.startsWith('ipfs_connector.embedded.')) ? ' --ipfs embedded' : ''
  const stored = settings?.find(({ key }) => key === 'ipfs_connector.embedded.network')?.value
  const network = ['private', 'public'].find((each) => JSON.stringify(each) === stored)
  return (
    <Dialog title={t.add} onClose={onClose}>
      <p>{t.addCommand}</p>
      {settings === undefined && error === undefined ? (
        <Pending error={error} />
      ) : (
        <Command
          text={`ipfs-cluster-service init --consensus crdt${network ? ` --network ${network}` : ipfs} --custom-secret --peers ${reachable(self)}`}
          copyName={t.copy}
        />
      )}
      <p>
        {t.addSecret} {t.addCrdt}
      </p>
    </Dialog>
  )
}

function matches(peer: PeerOverview, search: string): boolean {
  const isUnreachable = peer.error !== '' && !isOfflineForMaintenance(peer)
  const role = peer.status && texts.peer.roles[peer.status.role]
  const words = [peer.peername, peer.peer, peer.state, role, peer.status?.sync?.state]
  return [...words, isUnreachable ? texts.peer.unreachable : ''].join(' ').toLowerCase().includes(search.toLowerCase())
}

export const PeersPage = ({ overview, self }: { overview: ClusterOverview; self: PeerInfo | undefined }) => {
  const { value: graph, error } = usePolled((signal) => server.graph({ signal }), GRAPH_MS)
  const [isAdding, setAdding] = useState(false)
  const close = () => setAdding(false)
  const search = route.value.query.get('search') ?? ''
  const shown = overview.peers.filter((peer) => matches(peer, search.trim()))
  const field = (overview.peers.length > UNSEARCHED_MAX || search !== '') && (
    <SearchField
      value={search}
      name={t.search}
      hint={t.searchHint}
      onSearch={(text) => go(to(['peers'], { search: text }), { replace: true })}
    />
  )
  return (
    <>
      <div class="heading">
        <h1>{t.title}</h1>
        <button type="button" class="button main" disabled={self === undefined} onClick={() => setAdding(true)}>
          <Icon name="add" />
          {t.add}
        </button>
      </div>
      <Panel title={texts.overview.peers} more={field} class="peer-list">
        {shown.length === 0 ? <Empty>{t.noMatch}</Empty> : <PeerTable overview={overview} shown={shown} />}
      </Panel>
      <Panel title={texts.connectivity.title}>
        {graph === undefined ? <Pending error={error} /> : <PeerMap graph={graph} overview={overview} />}
      </Panel>
      {isCrdt(overview) || <Invitations overview={overview} isAdding={isAdding} />}
      {isAdding &&
        self &&
        (isCrdt(overview) ? <AddCrdtPeer self={self} onClose={close} /> : <Invite onClose={close} />)}
    </>
  )
}
