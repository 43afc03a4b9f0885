import { type ConnectGraph, type GlobalPinInfo, PinType, pinOf, TrackerStatus } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { graphDot } from '../src/format/dot.ts'
import { humanBytes, relativeTime } from '../src/format/human.ts'
import { indentJson } from '../src/format/json.ts'
import { statusLabel } from '../src/format/status-label.ts'
import { gcText, peerText, pinText, statusText } from '../src/format/text.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const [A, B] = [
  '12D3KooWFjHyoJwExwWbdcrenpFxmqxurWAvWdKMQ5nwFTnzmg2m',
  '12D3KooWMRpsLz2Fo9tK9u4EQhqgksvT7ohkAjogSNBKNpDq7uCX',
]

describe('sizes', () => {
  it.each([
    [0n, '0 B'],
    [9n, '9 B'],
    [10n, '10 B'],
    [999n, '999 B'],
    [1000n, '1.0 kB'],
    [1149n, '1.1 kB'],
    [1150n, '1.2 kB'],
    [9949n, '9.9 kB'],
    [9950n, '10 kB'],
    [10_499n, '10 kB'],
    [11_500n, '12 kB'],
    [1_000_000_000n, '1.0 GB'],
    [15_315n, '15 kB'],
    [999_999n, '1000 kB'],
    [1_000_000n, '1.0 MB'],
    [9_999_980_604n, '10 GB'],
    [82_854_982_000_000n, '83 TB'],
    [2n ** 63n, '9.2 EB'],
  ])('%s are %s', (bytes, text) => {
    expect(humanBytes(bytes)).toBe(text)
  })
})

describe('relative times', () => {
  const SECOND = 1000
  const DAY = 86_400 * SECOND
  it.each([
    [0, 'now'],
    [999, 'now'],
    [SECOND, '1 second from now'],
    [-2 * SECOND, '2 seconds ago'],
    [14_900, '14 seconds from now'],
    [60 * SECOND, '1 minute from now'],
    [-119 * SECOND, '1 minute ago'],
    [3600 * SECOND, '1 hour from now'],
    [-DAY, '1 day ago'],
    [6 * DAY, '6 days from now'],
    [7 * DAY, '1 week from now'],
    [-29 * DAY, '4 weeks ago'],
    [30 * DAY, '1 month from now'],
    [-400 * DAY, '1 year ago'],
    [3650 * DAY, '10 years from now'],
  ])('%d ms are %s', (ms, text) => {
    expect(relativeTime(1_795_503_088_000 + ms, 1_795_503_088_000)).toBe(text)
  })
})

describe('indented JSON', () => {
  it.each([
    ['{}', '{}'],
    ['[]', '[]'],
    ['null', 'null'],
    ['{"a":[],"b":{},"c":[1,2]}', '{\n    "a": [],\n    "b": {},\n    "c": [\n        1,\n        2\n    ]\n}'],
    ['[{"a":{"b":null}}]', '[\n    {\n        "a": {\n            "b": null\n        }\n    }\n]'],
    ['{"a":"{[:,]}\\"\\\\"}', '{\n    "a": "{[:,]}\\"\\\\"\n}'],
    ['{"expire":1795501749073189943}', '{\n    "expire": 1795501749073189943\n}'],
  ])('of %s has four spaces per level and preserves numbers', (compact, text) => {
    expect(indentJson(compact)).toBe(text)
  })
})

describe('a pin', () => {
  const SECOND = 1_000_000_000n
  it.each([
    [{}, 'PIN | Repl. Factor: 0--0 | Allocations: [] | Recursive | Metadata: no | Exp: ∞ | Added: unknown'],
    [
      { replicationFactorMin: -1, replicationFactorMax: -1, timestamp: 1_795_503_088n * SECOND },
      'PIN | Repl. Factor: -1 | Allocations: [everywhere] | Recursive | Metadata: no | Exp: ∞ | Added: 2026-11-24 06:51:28',
    ],
    [
      { type: PinType.shard, maxDepth: 1 as const, metadata: { a: 'b' } },
      'SHARD-PIN | Repl. Factor: 0--0 | Allocations: [] | Recursive-1 | Metadata: yes | Exp: ∞ | Added: unknown',
    ],
    [
      {
        mode: 'direct' as const,
        maxDepth: 0 as const,
        replicationFactorMin: 2,
        replicationFactorMax: 3,
        allocations: [B, A],
        expireAt: 1_795_503_088n * SECOND,
      },
      `PIN-DIRECT | Repl. Factor: 2--3 | Allocations: [${A} ${B}] | Direct | Metadata: no | Exp: 2026-11-24 06:51:28 | Added: unknown`,
    ],
    [
      { type: PinType.meta, maxDepth: 0 as const },
      'META-PIN | Repl. Factor: 0--0 | Allocations: [] | Direct | Metadata: no | Exp: ∞ | Added: unknown',
    ],
    [
      { type: PinType.clusterDag },
      'CLUSTERDAG-PIN | Repl. Factor: 0--0 | Allocations: [] | Recursive | Metadata: no | Exp: ∞ | Added: unknown',
    ],
  ])('with %o is one line', (more, text) => {
    expect(pinText({ ...pinOf(CID, { name: 'a name' }), ...more })).toBe(`${CID} | a name | ${text}`)
  })
})

describe('a status', () => {
  const status = { ipfsPeerId: undefined, ipfsPeerAddresses: [], attemptCount: 0, priorityPin: false }
  const info = (peerMap: GlobalPinInfo['peerMap'], name = ''): GlobalPinInfo => ({
    cid: CID,
    name,
    allocations: [],
    origins: [],
    created: undefined,
    metadata: {},
    peerMap,
  })

  it('lists peers by id, under their names if they have one', () => {
    const time = 1_795_503_088_786_424_619n
    const peers = new Map([
      [
        B,
        {
          ...status,
          peername: 'a-name-of-more-than-20-letters',
          status: TrackerStatus.pinned,
          timestamp: time,
          error: '',
        },
      ],
      [
        A,
        {
          ...status,
          peername: '',
          status: TrackerStatus.pinError,
          timestamp: undefined,
          error: 'lost\nit',
          attemptCount: 3,
          priorityPin: true,
        },
      ],
    ])
    expect(statusText(info(peers, 'n'))).toBe(
      `${CID} | n:\n` +
        `    > ${A} : PIN_ERROR: lost\nit | 0001-01-01T00:00:00Z | Attempts: 3 | Priority: true\n` +
        '    > a-name-of-more-than-20-letters : PINNED | 2026-11-24T06:51:28.786424619Z | Attempts: 0 | Priority: false',
    )
  })

  it('without peers is just the CID', () => {
    expect(statusText(info(new Map()))).toBe(`${CID}:`)
  })
})

it('a peer without a list of peers sees -1 others', () => {
  const peer = { id: A, peername: 'x', clusterPeers: [], addresses: ['/b', '/a'], error: '', version: '', commit: '' }
  const ipfs = { id: B, addresses: [], error: '' }
  expect(peerText({ ...peer, clusterPeersAddresses: [], rpcProtocolVersion: '', ipfs })).toBe(
    `${A} | x | Sees -1 other peers\n  > Addresses:\n    - /a\n    - /b\n  > IPFS: ${B}`,
  )
})

it('gc output lists the keys that failed', () => {
  const keys = [
    { key: CID, error: '' },
    { key: undefined, error: 'busy' },
  ]
  const removed = { peer: A, peername: '', keys, more: 0, error: '' }
  const listed = `${A}\n  > CIDs:\n    - ${CID}\n    - ERROR: busy`
  expect(gcText([removed])).toBe(listed)
  expect(gcText([{ ...removed, more: 12 }])).toBe(`${listed}\n    - and 12 more`)
})

describe('the graph', () => {
  const graph: ConnectGraph = {
    clusterId: B,
    idToPeername: new Map([[A, 'a<b>&c']]),
    ipfsLinks: new Map([['12D3IPFS000001', ['12D3OTHER00002', '12D3OTHER00002']]]),
    clusterLinks: new Map([
      [B, [A, 'gone']],
      [A, []],
    ]),
    clusterTrustLinks: new Map(),
    clusterToIpfs: new Map([[B, '12D3IPFS000001']]),
  }

  it('shows untrusted peers and unreachable IPFS daemons', () => {
    const dot = graphDot(graph)
    expect(dot).toMatch(/^C0 \[label=< <B> a&lt;b&gt;&amp;c <\/B> .* color="darkorange3" /m)
    expect(dot).toMatch(/^C1 \[.* color="orange" .* peripheries="2" \]$/m)
    expect(dot).toMatch(/^I1 \[label=< <B> IPFS <\/B> <BR\/> <B> Errored <\/B> > .* color="firebrick1" /m)
    expect(dot.split('\n').filter((line) => line.includes('->'))).toEqual([
      'C1 -> C0',
      'C0 -> I1 [style="dotted"]',
      'C1 -> I0',
    ])
  })

  it('shows other IPFS peers on request', () => {
    const edges = graphDot(graph, { allIpfsPeers: true })
      .split('\n')
      .filter((line) => line.includes('->'))
    expect(edges).toEqual(['C1 -> C0', 'C0 -> I2 [style="dotted"]', 'C1 -> I0', 'I0 -> I1', 'I0 -> I1'])
  })
})

describe('the status label', () => {
  const terminal = { isTTY: true }

  it('is coloured on a terminal', () => {
    expect(statusLabel(TrackerStatus.pinned, terminal, {})).toBe('\x1b[32mPINNED\x1b[39m')
    expect(statusLabel(TrackerStatus.pinError, terminal, {})).toBe('\x1b[31mPIN_ERROR\x1b[39m')
    expect(statusLabel(TrackerStatus.remote, terminal, {})).toBe('REMOTE')
  })

  it('is not coloured in a pipe or with NO_COLOR', () => {
    expect(statusLabel(TrackerStatus.pinned, { isTTY: false }, { FORCE_COLOR: '1' })).toBe('PINNED')
    expect(statusLabel(TrackerStatus.pinned, terminal, { NO_COLOR: '1' })).toBe('PINNED')
  })
})
