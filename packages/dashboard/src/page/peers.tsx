import { type ClusterOverview, errorText, type PeerInfo } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { Empty, Icon, Panel } from './components.tsx'
import { Command, Dialog } from './controls.tsx'
import { PeerMap } from './peer-map.tsx'
import { PeerTable } from './peer-table.tsx'
import { usePolled } from './poll.ts'
import { server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.peers
/** The graph is polled rarely, because building it makes every peer contact every other peer. */
const GRAPH_MS = 20_000

const isLocal = (address: string): boolean => /^\/(ip4\/127\.|ip6\/::1\/)/.test(address)

/** An address at which other peers can reach this one. Loopback is the last resort. */
const reachable = ({ addresses }: PeerInfo): string =>
  addresses.find((address) => !isLocal(address)) ?? addresses[0] ?? '/ip4/…/tcp/9096/p2p/…'

const commandFor = (self: PeerInfo): string =>
  `ipfs-cluster-service init --custom-secret && ipfs-cluster-service daemon --bootstrap ${reachable(self)}`

const HowToAdd = ({ self, onClose }: { self: PeerInfo; onClose: () => void }) => (
  <Dialog title={t.add} onClose={onClose}>
    <p>{t.addCommand}</p>
    <Command text={commandFor(self)} copyName={t.copy} />
    <p>{t.addSecret}</p>
    <p>{t.addMore}</p>
  </Dialog>
)

export const PeersPage = ({ overview, self }: { overview: ClusterOverview; self: PeerInfo | undefined }) => {
  const { value: graph, error } = usePolled((signal) => server.graph({ signal }), GRAPH_MS)
  const [isAdding, setAdding] = useState(false)
  return (
    <>
      <div class="heading">
        <h1>{t.title}</h1>
        <button type="button" class="button main" disabled={self === undefined} onClick={() => setAdding(true)}>
          <Icon name="add" />
          {t.add}
        </button>
      </div>
      <Panel title={texts.connectivity.title}>
        {graph === undefined ? (
          <Empty>{error === undefined ? texts.loading : errorText(error)}</Empty>
        ) : (
          <PeerMap graph={graph} overview={overview} />
        )}
      </Panel>
      <Panel title={texts.overview.peers}>
        <PeerTable {...overview} />
      </Panel>
      {isAdding && self && <HowToAdd self={self} onClose={() => setAdding(false)} />}
    </>
  )
}
