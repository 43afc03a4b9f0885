import {
  type ClusterApi,
  ClusterError,
  type GlobalPinInfo,
  type Metric,
  type PeerPinStatus,
  parseTime,
  pinOf,
  TrackerStatus,
} from '@cluster/interface'
import type { Recording } from './recorded-api.ts'

interface RecordedPin {
  requestid: string
  status: string
  created: string
  pin: { cid: string; name?: string; origins?: string[]; meta?: Record<string, string> }
  delegates: string[]
}

const STATUS: Readonly<Record<string, TrackerStatus>> = {
  failed: TrackerStatus.pinError,
  queued: TrackerStatus.pinQueued,
  pinning: TrackerStatus.pinning,
  pinned: TrackerStatus.pinned,
}

const onePeer = (status: TrackerStatus, addresses: readonly string[]) =>
  new Map<string, PeerPinStatus>([
    [
      'peer',
      {
        peername: '',
        ipfsPeerId: undefined,
        ipfsPeerAddresses: addresses,
        status,
        timestamp: undefined,
        error: '',
        attemptCount: 0,
        priorityPin: false,
      },
    ],
  ])

const timeOf = (text: string): bigint | undefined => {
  const time = parseTime(text)
  return time === 'zero' ? undefined : time
}

const infoOf = ({ created, status, pin, delegates }: RecordedPin): GlobalPinInfo => ({
  cid: pin.cid,
  name: pin.name ?? '',
  allocations: [],
  origins: pin.origins ?? [],
  created: timeOf(created),
  metadata: pin.meta ?? {},
  peerMap: onePeer(STATUS[status] ?? TrackerStatus.undefined, delegates),
})

const unpinned = (cid: string): GlobalPinInfo => ({
  cid,
  name: '',
  allocations: [],
  origins: [],
  created: 0n,
  metadata: {},
  peerMap: onePeer(TrackerStatus.unpinned, []),
})

const pinsIn = (body: string): { pins: RecordedPin[]; count: number } => {
  if (!body.startsWith('{')) return { pins: [], count: 0 }
  const json = JSON.parse(body)
  if ('results' in json) return { pins: json.results, count: json.count }
  return 'requestid' in json ? { pins: [json], count: 1 } : { pins: [], count: 0 }
}

const pingOf = (addresses: readonly string[]): Metric => ({
  name: 'ping',
  peer: 'peer',
  value: JSON.stringify({ ipfs_addresses: addresses }),
  expire: 0n,
  valid: true,
  weight: 0n,
  partitionable: false,
  receivedAt: 0n,
})

/**
 * Builds a fake ClusterApi from a recorded response of Go's pinning service. The fake returns the data that appears in
 * that response.
 */
export const clusterBehindService = ({ response: { status, body } }: Recording): ClusterApi => {
  const { pins, count } = pinsIn(body)
  const [first] = pins
  const beyondTheLimit = Array.from({ length: count - pins.length }, () => ({
    ...pins[0],
    created: '1970-01-01T00:00:01Z',
  }))
  const api: Partial<ClusterApi> = {
    status: async (cid) => {
      const pin = pins.find((each) => each.pin.cid === cid)
      return pin === undefined ? unpinned(cid) : infoOf(pin)
    },
    statusAll: async function* () {
      yield [...pins, ...beyondTheLimit].map((pin) => infoOf(pin as RecordedPin))
    },
    pins: async function* () {
      yield pins.map(({ pin }) => pinOf(pin.cid))
    },
    pin: async (pin) => ({ ...pin, timestamp: timeOf(first?.created ?? '') }),
    replace: async (_, pin) => ({ ...pin, timestamp: timeOf(first?.created ?? '') }),
    pinGet: async (cid) => pinOf(cid),
    unpin: async (cid) => {
      if (status === 404) throw new ClusterError('PIN_NOT_FOUND', { cid })
      return pinOf(cid)
    },
    metrics: () => [pingOf(first?.delegates ?? [])],
  }
  // Other methods are missing, so calling one fails the test.
  return api as ClusterApi
}
