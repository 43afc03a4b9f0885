import { expect, test } from 'vitest'
import { globalPinInfo } from '../../src/api/index.ts'
import { type GlobalPinInfo, type PeerPinStatus, TrackerStatus } from '../../src/index.ts'

const statusOf = (change: Partial<PeerPinStatus>): PeerPinStatus => ({
  peername: 'host',
  ipfsPeerId: 'ipfs1',
  ipfsPeerAddresses: ['/ip4/10.0.0.1/tcp/4001'],
  status: TrackerStatus.pinned,
  timestamp: 1_700_000_000_000_000_000n,
  error: '',
  attemptCount: 0,
  priorityPin: false,
  ...change,
})

test('cached prefixes never mix up peers on one host, or go stale when a peer changes', () => {
  const statuses = [
    statusOf({}),
    statusOf({ ipfsPeerId: 'ipfs2' }),
    statusOf({ ipfsPeerAddresses: [] }),
    statusOf({ peername: 'renamed' }),
    statusOf({ ipfsPeerId: undefined }),
    statusOf({ timestamp: undefined }),
    statusOf({}),
  ]
  const info: GlobalPinInfo = {
    cid: 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy',
    name: '',
    allocations: [],
    origins: [],
    created: 1n,
    metadata: {},
    peerMap: new Map(statuses.map((status, i) => [`peer${i}`, status])),
  }
  expect(globalPinInfo.decode(JSON.parse(globalPinInfo.encode(info)))).toEqual(info)
})
