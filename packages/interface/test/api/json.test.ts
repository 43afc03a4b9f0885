import { describe, expect, test } from 'vitest'
import { globalPinInfo, parseJson, ROUTES, storedPin, submittedPin } from '../../src/api/index.ts'
import { PinType, pinOf, TrackerStatus } from '../../src/index.ts'

const { codec: addedOutput } = ROUTES.add.answer
const { codec: alerts } = ROUTES.alerts.answer
const { codec: metrics } = ROUTES.metrics.answer

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

test('integers beyond 2^53 are parsed exactly', () => {
  expect(parseJson('{"a":1795501878658303719,"b":-9223372036854775808,"c":1,"d":"1795501878658303719"}')).toEqual({
    a: 1795501878658303719n,
    b: -9223372036854775808n,
    c: 1,
    d: '1795501878658303719',
  })
})

const PIN = {
  ...pinOf(CID, {
    name: 'a',
    metadata: { k: 'v' },
    shardSize: 2n ** 64n - 1n,
    origins: ['/ip4/1.2.3.4/tcp/1/p2p/Qm'],
    userAllocations: ['12D3KooWA'],
    expireAt: 1n,
    pinUpdate: CID,
    replicationFactorMin: 1,
    replicationFactorMax: 2,
  }),
  allocations: ['12D3KooWA', '12D3KooWB'],
  reference: CID,
  timestamp: 1_767_225_600_000_000_001n,
  type: PinType.meta,
}

describe('values round-trip', () => {
  test('pins', () => {
    expect(storedPin.decode(parseJson(storedPin.encode(PIN)))).toEqual(PIN)
    expect(submittedPin.decode(parseJson(submittedPin.encode(pinOf(CID))))).toEqual(pinOf(CID))
  })

  test('statuses', () => {
    const info = {
      cid: CID,
      name: 'n',
      allocations: ['12D3KooWA'],
      origins: [],
      created: 5n,
      metadata: { '<': '>' },
      peerMap: new Map([
        [
          '12D3KooWA',
          {
            peername: 'one',
            ipfsPeerId: undefined,
            ipfsPeerAddresses: ['/ip4/1.2.3.4/tcp/1'],
            status: TrackerStatus.unexpectedlyUnpinned,
            timestamp: undefined,
            error: 'why',
            attemptCount: 3,
            priorityPin: true,
          },
        ],
      ]),
    }
    expect(globalPinInfo.decode(parseJson(globalPinInfo.encode(info)))).toEqual(info)
  })

  test('metrics and alerts, to the nanosecond', () => {
    const metric = {
      name: 'freespace',
      peer: '12D3KooWA',
      value: '"1"',
      expire: 1795501878658303719n,
      valid: true,
      weight: -9223372036854775808n,
      partitionable: false,
      receivedAt: 1795501848658555663n,
    }
    expect(metrics.decode(parseJson(metrics.encode([metric])))).toEqual([metric])
    const alert = { ...metric, triggeredAt: 1795501848658555663n }
    expect(alerts.decode(parseJson(alerts.encode([alert])))).toEqual([alert])
  })

  test('add output, omitting empty fields', () => {
    const progress = { name: 'f', cid: undefined, bytes: 262_144n, size: undefined, allocations: undefined }
    expect(addedOutput.encode(progress)).toBe('{"name":"f","cid":null,"bytes":262144}')
    expect(addedOutput.decode(parseJson(addedOutput.encode(progress)))).toEqual(progress)
    expect(addedOutput.encode({ name: '', cid: CID, bytes: 0n, size: 0n, allocations: [] })).toBe(
      `{"name":"","cid":"${CID}"}`,
    )
  })
})

test('a pin from an older or newer peer is decoded as far as possible', () => {
  expect(storedPin.decode({ cid: CID, mode: 'sideways', type: 'new-pin', later: true })).toMatchObject({
    cid: CID,
    mode: 'recursive',
    type: PinType.bad,
    metadata: {},
    allocations: [],
    timestamp: undefined,
  })
  expect(() => storedPin.decode('no pin')).toThrow(TypeError)
})

test('any other response from an older or newer peer is decoded as far as possible', () => {
  const { decode } = ROUTES.ready.answer.codec
  expect(decode({ role: 'later', applied_index: 'x', quorum: null, replicas: {}, later: true })).toStrictEqual({
    ready: false,
    role: 'outsider',
    appliedIndex: 0,
    commitIndex: 0,
    leader: undefined,
    leaderContactMs: undefined,
    cluster: undefined,
    replicas: { underReplicated: 0, unavailable: 0 },
  })
  expect(() => decode([])).toThrow(TypeError)
})
