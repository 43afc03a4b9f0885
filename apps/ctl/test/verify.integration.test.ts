import { type PinsetCheck, pinOf } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { checkText } from '../src/format/check.ts'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

it('verify reports the faults of each peer and exits with an error', async () => {
  const { api, host } = await startCluster()
  const intact = { peer: OTHER, peername: 'two', pins: 1_200, pending: 0, blocks: 1, bytes: 262_144, more: 0 }
  const checks: PinsetCheck[] = [{ ...intact, faults: [], error: '' }]
  Object.assign(api, {
    async *verify() {
      yield checks
    },
  })
  expect(await runProgram(['-l', host, 'verify'])).toMatchObject({
    code: 0,
    stdout: 'two: 1,200 pins, 1 block read back (262 kB): OK\n',
  })
  const faults = [{ cid: A, name: 'a', why: 'a block is missing', files: ['/x/1.jpg', '/a\nb'], hasMoreFiles: true }]
  checks.push(
    { ...intact, peername: 'one', pending: 3, faults, more: 5, error: '' },
    { ...intact, faults: [], error: 'no' },
  )
  const { code, stdout } = await runProgram(['-l', host, 'verify', '--full'])
  expect(code).toBe(1)
  expect(stdout.split('\n').slice(1)).toEqual([
    'one: 1,200 pins (3 still being pinned), 1 block read back (262 kB): 6 faults; 3 pins not checked',
    `  > ${A} | a: a block is missing`,
    '      damaged: /x/1.jpg',
    '      damaged: /a\\nb',
    '      and more files',
    '  > and 5 more',
    'two: 1,200 pins, 1 block read back (262 kB): ERROR: no',
    '',
  ])
})

it.each([
  [[true, true], 0, '2 faults, being repaired\n'],
  [[true], 5, '6 faults, at least 1 being repaired\n'],
  [[true, false], 0, '2 faults, 1 being repaired, 1 with no intact replica\n'],
  [[false], 0, '1 fault, with no intact replica\n'],
])('verify promises a repair only where a copy exists: %j and %i more', (copies, more, outcome) => {
  const faults = copies.map((hasCopy) => ({ cid: A, name: '', why: 'a block is corrupt', hasCopy }))
  const text = checkText({ ...INTACT, faults, more })
  expect(text).toContain(outcome)
  expect(text.includes('add the content again')).toBe(copies.includes(false))
})

const INTACT: PinsetCheck = {
  peer: OTHER,
  peername: 'two',
  pins: 20,
  pending: 0,
  blocks: 1,
  bytes: 5,
  faults: [],
  more: 0,
  error: '',
}
const OK_OUTPUT = 'two: 20 pins, 1 block read back (5 B): OK\n'

async function clusterThatFinds(check: PinsetCheck) {
  const { api, host } = await startCluster()
  Object.assign(api, {
    async *verify() {
      yield [check]
    },
  })
  return { api, ctl: (...args: string[]) => runProgram(['-l', host, ...args]) }
}

it('verify says how many pins a sample has not read in full, and how to read them', async () => {
  const { ctl } = await clusterThatFinds({ ...INTACT, partlyRead: 18 })
  expect(await ctl('verify')).toEqual({
    code: 0,
    stdout: 'two: 20 pins (18 not read in full), 1 block read back (5 B): OK\n',
    stderr: expect.stringContaining('add --full'),
  })
})

describe('verify does not report OK', () => {
  it('while a pin is still being pinned', async () => {
    const { ctl } = await clusterThatFinds({ ...INTACT, pending: 1 })
    expect(await ctl('verify')).toMatchObject({
      code: 1,
      stdout: 'two: 20 pins (1 still being pinned), 1 block read back (5 B): no fault found; 1 pin not checked\n',
    })
  })

  it('for malformed files, and names them', async () => {
    const examples = [{ cid: A, name: 'home', why: 'a size is malformed', files: ['/film.mkv'] }]
    const { ctl } = await clusterThatFinds({ ...INTACT, malformed: { count: 2, examples } })
    const { code, stdout } = await ctl('verify')
    expect(code).toBe(1)
    expect(stdout.split('\n')).toEqual([
      'two: 20 pins, 1 block read back (5 B): 2 malformed pins',
      `  ! ${A} | home: a size is malformed`,
      '      malformed: /film.mkv',
      '  ! and 1 more',
      '',
    ])
  })

  it('for pins that it could not check, and lists examples', async () => {
    const examples = [{ cid: A, name: 'git', why: 'codec 0x78 is not supported' }]
    const { ctl } = await clusterThatFinds({ ...INTACT, notChecked: { count: 12, examples } })
    const { code, stdout } = await ctl('verify')
    expect(code).toBe(1)
    expect(stdout.split('\n')).toEqual([
      'two: 20 pins, 1 block read back (5 B): no fault found; 12 pins not checked',
      `  ? ${A} | git: codec 0x78 is not supported`,
      '  ? and 11 more',
      '',
    ])
    expect(JSON.parse((await ctl('--enc', 'json', 'verify')).stdout).not_checked).toEqual({ count: 12, examples })
  })
})

describe('verify reads the replica counts of the cluster', () => {
  it.each([
    [{ confirmed: 0, required: 1 }, 1, 'is unavailable: 0 of 1 required replica confirmed'],
    [{ confirmed: 1, required: 2 }, 1, 'is under-replicated: 1 of 2 required replicas confirmed'],
    [{ confirmed: 2, required: 2 }, 0, undefined],
    [undefined, 0, undefined],
  ])('for a CID with %j', async (replicas, code, text) => {
    const { api, ctl } = await clusterThatFinds(INTACT)
    await api.pin(pinOf(A))
    const { replicas: _, ...status } = await api.status(A)
    Object.assign(api, { status: async () => ({ ...status, ...(replicas && { replicas }) }) })
    const stdout = OK_OUTPUT + (text === undefined ? '' : `${A} ${text}. See "pin explain ${A}"\n`)
    expect(await ctl('verify', A)).toMatchObject({ code, stdout })
    expect(await ctl('verify', '--local', A)).toMatchObject({ code: 0, stdout: OK_OUTPUT })
  })

  it('for all pins', async () => {
    const { api, ctl } = await clusterThatFinds(INTACT)
    Object.assign(api, { replicaHealth: async () => ({ underReplicated: 3, unavailable: 1 }) })
    const text = '3 pins under-replicated, 1 of them unavailable. See "status --under-replicated"\n'
    expect(await ctl('verify')).toMatchObject({ code: 1, stdout: OK_OUTPUT + text })
    const json = await ctl('--enc', 'json', 'verify')
    expect(json).toMatchObject({ code: 1, stderr: text })
    expect(JSON.parse(json.stdout)).toMatchObject({ peername: 'two' })
    expect(await ctl('verify', '--local')).toMatchObject({ code: 0, stdout: OK_OUTPUT })
  })

  it('but not for the pins that were added meanwhile', async () => {
    const { api, ctl } = await clusterThatFinds({ ...INTACT, replicas: { underReplicated: 0, unavailable: 0 } })
    Object.assign(api, { replicaHealth: async () => ({ underReplicated: 1, unavailable: 1 }) })
    expect(await ctl('verify')).toMatchObject({ code: 0, stdout: OK_OUTPUT })
  })

  it('unless the peer has none, but fails if it cannot count them', async () => {
    const { api, ctl } = await clusterThatFinds(INTACT)
    Object.assign(api, { replicaHealth: undefined })
    expect(await ctl('verify')).toMatchObject({ code: 0, stdout: OK_OUTPUT })
    Object.assign(api, { replicaHealth: () => Promise.reject(new Error('no survey')) })
    expect(await ctl('verify')).toMatchObject({ code: 2 })
  })
})
