import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createImporter } from '@cluster/importer'
import { type AddSource, type GlobalPinInfo, type PinsetCheck, TrackerStatus } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { type Backup, backUp } from '../src/add/backup.ts'
import { LiveSources } from '../src/add/live-sources.ts'

const DAY_MS = 86_400_000
const INTACT: PinsetCheck = {
  ...{ peer: 'a', peername: 'a', pins: 1, pending: 0 },
  ...{ blocks: 2, bytes: 9, faults: [], more: 0, error: '' },
}
const DOWN = { ...INTACT, pins: 0, error: 'unreachable' }
const FAULT = { cid: 'Qm', why: 'corrupt' } as unknown as PinsetCheck['faults'][number]
let home: string
let startMs: number
/** Whether the last upload had the peers read their copy of each block. */
let hasVerified: boolean

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'backup-recheck-'))
  mkdirSync(join(home, 'docs'))
  writeFileSync(join(home, 'docs/a'), 'a')
  vi.stubEnv('XDG_CACHE_HOME', join(home, 'cache'))
  startMs = Date.now() + 30 * DAY_MS
})
afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  rmSync(home, { recursive: true })
})

/** Returns what the backup of that day has relied on. `checks` is the cluster's answer to `verify`. */
async function saveOn(day: number, checks: readonly PinsetCheck[] | Error = [INTACT], rereads = false) {
  vi.spyOn(Date, 'now').mockReturnValue(startMs + day * DAY_MS)
  let basis = 'cache'
  const peerMap = new Map([['a', { status: TrackerStatus.pinned, error: '' }]])
  const client: Backup['client'] = {
    status: async () => ({ peerMap, allocations: [] }) as unknown as GlobalPinInfo,
    async *verify() {
      basis = 'peers'
      if (checks instanceof Error) throw checks
      yield* checks
    },
  }
  async function* watched(sources: AsyncIterable<AddSource>) {
    for await (const source of sources) {
      if (source.type === 'file' && !source.stored) basis = 'files'
      yield source
    }
  }
  const upload: Backup['upload'] = async (sources, options) => {
    hasVerified = options.verify === true
    const [root] = await createImporter(options)(watched(sources), { async put() {}, async emit() {}, link() {} })
    return { name: '', cid: root?.cid, bytes: undefined, size: undefined, allocations: [] }
  }
  const paths = [join(home, 'docs')]
  const live = new LiveSources(paths, { recursive: true, hidden: true, ignores: () => false })
  await backUp({ client, host: 'here', paths, live, options: {}, rereads, onWarning() {}, upload })
  return basis
}

it('has the peers read the reused blocks every seven days, also with one of them down', async () => {
  const bases: string[] = []
  for (const day of [0, 1, 6.9, 7, 8, 13.9, 14]) bases.push(await saveOn(day, [INTACT, DOWN]))
  expect(bases).toEqual(['files', 'cache', 'cache', 'peers', 'cache', 'cache', 'peers'])
})

it('does not rely on a check that lies in the future', async () => {
  await saveOn(100)
  expect([await saveOn(0), await saveOn(1)]).toEqual(['peers', 'cache'])
})

it.each<[string, readonly PinsetCheck[] | Error]>([
  ['a peer finds damage', [INTACT, { ...INTACT, faults: [FAULT] }]],
  ['the only peer that answers has no replica', [DOWN, { ...INTACT, pins: 0 }]],
  ['the only replica is still being pinned', [{ ...INTACT, pending: 1 }]],
  ['the check is incomplete', [{ ...INTACT, error: 'timeout' }]],
  ['some blocks cannot be checked', [{ ...INTACT, notChecked: { count: 1, examples: [] } }]],
  ['the user may not verify', new RestError(403, 'forbidden', 'ACCESS_DENIED')],
])('reads the files again after seven days if %s', async (_, checks) => {
  await saveOn(0)
  expect([await saveOn(7, checks), await saveOn(8, checks)]).toEqual(['files', 'cache'])
})

it.each<[string, readonly PinsetCheck[] | Error, boolean]>([
  ['the peers find the last version intact', [INTACT], false],
  ['a peer finds damage', [{ ...INTACT, faults: [FAULT] }], true],
  ['the user may not verify', new RestError(403, 'forbidden', 'ACCESS_DENIED'), true],
])('--reread trusts no unread block if %s', async (_, checks, verifies) => {
  await saveOn(0)
  expect([await saveOn(1, checks, true), hasVerified]).toEqual(['files', verifies])
})

it('--reread trusts no unread block if it does not know the last version', async () => {
  expect([await saveOn(0, [INTACT], true), hasVerified]).toEqual(['files', true])
})
