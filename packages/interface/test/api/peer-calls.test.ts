import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { OPERATIONS, s } from '../../src/api/index.ts'

const callOf = (name: string) => OPERATIONS.get(name)?.peerCall ?? expect.fail(`${name} has no peerCall`)

const FAULT = { cid: 'QmA', name: 'ü', why: 'lost', files: ['/a'], hasMoreFiles: true }
const INVITATION = { id: 'a1', peer: 'p', state: 'open', expiresAt: 1_893_456_000_000, uses: 2, usedBy: ['q'] }

/** Replies in the JSON that peers of 2.0.0 read. */
const REPLIES = {
  peerLog: ['a line'],
  peerConfig: [{ key: 'a.b', value: '"x"', origin: 'default' }],
  invitations: [INVITATION],
  revokeInvitation: INVITATION,
  verify: {
    ...{ peer: 'p', peername: 'one', pins: 3, pending: 1, blocks: 7, bytes: 2 ** 40, faults: [FAULT], more: 0 },
    ...{ notChecked: { count: 1, examples: [FAULT] }, malformed: { count: 1, examples: [FAULT] }, error: '' },
  },
  explain: {
    ...{ inPinset: true, ipfs: 'unpinned', cause: 'stalled', fix: 'wait' },
    tracker: {
      ...{ cid: 'QmA', ledger: 'started', ipfsAway: { error: 'refused', sinceMs: 1_000.5 }, paused: false },
      operation: {
        ...{ kind: 'pin', status: 32, attempts: 2, since: 1_000, queue: null, slot: 'search', position: null },
        ...{ startedAt: 2_000, blocks: 3, bytes: 4, blockRate: 0.5, lastProgressAt: 3_000, stalled: true },
        ...{ stall: { cause: 'nobody', fix: 'add' }, lastError: 'e', lastErrorCode: 'IPFS_FAILED', nextTryAt: null },
      },
    },
  },
  overview: {
    ...{ peer: 'p', peername: 'one', version: '1.3.0', error: '', ipfsError: '', dashboards: ['https://a/ui/'] },
    ...{ usedBytes: '1152921504606846977', freeBytes: '-1', refusesStrangers: true, isLagging: false },
    status: {
      ...{ ready: true, role: 'leader', leader: 'p', appliedIndex: 5, commitIndex: 5, leaderContactMs: 0.5 },
      cluster: 'c',
      quorum: { voters: ['p'], down: [], failureTolerance: 0, maxVoters: 5, neededRelays: ['q'] },
      sync: { state: 'synced', heads: 1, height: 2, missingNodes: 0 },
      differsFrom: [{ peer: 'q', index: 4 }],
      diverged: { index: 4, majority: ['q'], file: 'f' },
      replicas: { underReplicated: 2, unavailable: 1, unfetched: 1, inProgress: 1, degraded: 0, misplaced: 0 },
    },
    work: { queued: 1, pinning: 2, failed: 3, unpinning: 4, oldest: '1767225600000000001' },
    scrub: { intervalMs: 1, completedAt: '5', unverifiablePins: 0, progress: 0.5, corruptBlocks: 1, repairedBlocks: 1 },
    alerts: [{ name: 'corrupt_blocks', peer: 'p', value: 'v' }],
    backup: { intervalMs: 1, lastSuccessMs: 2, error: 'full' },
    certificates: [{ api: 'restapi', expiresMs: 3 }],
    following: { isInUse: true, failures: [{ name: 'n', path: '/ipns/a', error: 'e' }] },
    ...{ disabledWebhooks: ['w'], settings: { a: 'digest' }, stateShortage: 'full' },
  },
}

describe('a call between peers', () => {
  it.each(Object.entries(REPLIES))('reads and writes the reply of 2.0.0 to %s without loss', (name, reply) => {
    const { plain } = callOf(name).output
    expect(plain.write(plain.read(reply))).toEqual(reply)
  })

  it('asks to verify all pins with a null CID, as 2.0.0 does', () => {
    expect(callOf('verify').input?.plain.write({ cid: undefined, isWhole: true })).toEqual({ cid: null, isWhole: true })
  })

  it("leaves out what only a peer's own doctor needs", () => {
    const { plain } = callOf('overview').output
    const overview = Object(plain.read(REPLIES.overview))
    const status = { ...overview.status, undialed: ['q'] }
    expect(plain.write({ ...overview, status, routing: [{ kind: 'router' }] })).toEqual(REPLIES.overview)
  })

  it.each([
    { peername: undefined },
    { usedBytes: '1e3' },
    { work: [] },
    { dashboards: ['javascript:alert(1)'] },
    { certificates: [{ api: 'restapi', expiresMs: 1e16 }] },
  ])('refuses an overview with %j', (change) => {
    expect(() => callOf('overview').output.plain.read({ ...REPLIES.overview, ...change })).toThrow(TypeError)
  })
})

describe('the plain form', () => {
  const { plain } = s.object({
    name: s.string,
    sizes: s.list(s.bigint),
    rate: s.nullable(s.float),
    tags: s.dictionary(s.boolean),
  })

  it('brings every value through JSON', async () => {
    const values = fc.record({
      name: fc.string({ unit: 'binary' }),
      sizes: fc.array(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 64n })),
      rate: fc.option(fc.integer(), { nil: undefined }),
      tags: fc.dictionary(fc.string(), fc.boolean()),
    })
    const sent = (value: Parameters<typeof plain.write>[0]) => JSON.parse(JSON.stringify(plain.write(value)))
    await fc.assert(fc.property(values, (value) => void expect(plain.read(sent(value))).toEqual(value)))
  })

  it('throws only TypeError for other JSON', async () => {
    await fc.assert(fc.property(fc.jsonValue(), (json) => void expect(() => plain.read(json)).toThrow(TypeError)))
  })
})
