import { once } from 'node:events'
import { createReadStream, createWriteStream } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { type Pin, type PinCriteria, pinOf, storedPinJson } from '@cluster/interface'
import { metaPut } from '@cluster/pinset/harness'
import { type Entry, EntryType } from '@cluster/raft'
import { systemClock } from '@cluster/runtime'
import { checkRecords, MemoryLogger } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import { encodeLogOp, encodePinRecord, exportPins, importPins, levelStores, PinState } from '../src/index.ts'

/**
 * Measures the speed and memory use of the pin state. Run it with `node --conditions=@cluster/source bench/pin-state.ts
 * [--pins N]`.
 */

const { values } = parseArgs({ options: { pins: { type: 'string', default: '1000000' } }, strict: false })
const PINS = Number(values.pins)
const APPLIED = Math.min(PINS, 50_000)
const PEERS = [
  '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M',
  '12D3KooWFBFCDQzAkQSwPZLV883pKdsmb6urQ3sMjfJHUxn5GCVv',
]

const pinAt = (n: number): Pin => {
  const digest = new Uint8Array(32)
  new DataView(digest.buffer).setUint32(0, Math.imul(n, 2_654_435_761) >>> 0)
  new DataView(digest.buffer).setUint32(28, n)
  const cid = CID.createV1(0x70, create(0x12, digest)).toString()
  const timestamp = 1_767_225_600_000_000_000n + BigInt(n) * 1_000_000_000n
  return {
    ...pinOf(cid, { name: `pin-${n}`, replicationFactorMin: 2, replicationFactorMax: 2 }),
    allocations: PEERS,
    timestamp,
  }
}

/** Throws unless the lines are the JSON of the first `count` pins, as `at` has them. */
async function checkLines(
  where: string,
  lines: AsyncIterable<string>,
  count: number,
  at: (n: number) => Pin | undefined = pinAt,
) {
  async function* numbered() {
    for await (const line of lines)
      yield [Buffer.from(CID.parse(JSON.parse(line).cid).multihash.digest).readUInt32BE(28), line] as const
  }
  const lineAt = (n: number) => {
    const pin = at(n)
    return pin && storedPinJson(pin)
  }
  await checkRecords(where, { count, at: lineAt }, numbered())
}

async function* linesOf(state: PinState): AsyncGenerator<string> {
  for await (const pins of state.list()) for (const pin of pins) yield storedPinJson(pin)
}

async function* linesIn(file: string): AsyncGenerator<string> {
  yield* createInterface({ input: createReadStream(file) })
}

const rss = (): string => `${Math.round(process.memoryUsage.rss() / 1e6)} MB RSS`
const started = (): { ms: number; cpu: NodeJS.CpuUsage } => ({ ms: performance.now(), cpu: process.cpuUsage() })
/**
 * Prints the wall time, the throughput and the CPU time of all threads. Other load on the machine affects the CPU time
 * less than the wall time.
 */
const report = (what: string, count: number, from: ReturnType<typeof started>): void => {
  const seconds = (performance.now() - from.ms) / 1000
  const { user, system } = process.cpuUsage(from.cpu)
  console.log(
    `${what.padEnd(24)} ${seconds.toFixed(2).padStart(7)} s ${Math.round(count / seconds)
      .toLocaleString('en')
      .padStart(10)}/s  CPU ${((user + system) / 1e6).toFixed(2).padStart(6)} s  ${rss()}`,
  )
}

const root = await mkdtemp(join(tmpdir(), 'pin-state-bench-'))
const logger = new MemoryLogger()
const delay = monitorEventLoopDelay({ resolution: 1 })
try {
  for (const [batch, isNamed] of [
    [1, true],
    [64, true],
    [256, true],
    [256, false],
  ] as const) {
    const state = await PinState.open({
      stores: levelStores(join(root, `apply-${batch}-${isNamed}`)),
      clock: systemClock,
      logger,
    })
    const written = (n: number) => (isNamed ? pinAt(n) : { ...pinAt(n), name: '' })
    const entries: Entry[] = []
    const total = batch === 1 ? APPLIED / 10 : APPLIED
    for (let n = 0; n < total; n++) {
      entries.push({
        index: n + 1,
        term: 1,
        type: EntryType.command,
        data: encodeLogOp({ type: 'pin', pin: written(n) }),
      })
    }
    const from = started()
    for (let at = 0; at < entries.length; at += batch) await state.apply(entries.slice(at, at + batch))
    report(`apply, ${isNamed ? 'batches of' : 'unnamed,'} ${batch}`, total, from)
    await checkLines('the pinset', linesOf(state), total, written)
    await state.close()
  }

  const file = join(root, 'pins.jsonl')
  const out = createWriteStream(file)
  const seed = await PinState.open({ stores: levelStores(join(root, 'seed')), clock: systemClock, logger })
  async function* lines(): AsyncGenerator<string> {
    for (let n = 0; n < PINS; n += 1000) {
      let text = ''
      for (let i = n; i < Math.min(n + 1000, PINS); i++) text += `${storedPinJson(pinAt(i))}\n`
      yield text
    }
  }
  for await (const text of lines()) if (!out.write(text)) await once(out, 'drain')
  out.end()
  await once(out, 'finish')
  await seed.close()
  console.log(`${PINS} pins written as JSON lines, ${rss()}`)

  delay.enable()
  const timed = async (what: string, run: () => Promise<void>): Promise<void> => {
    delay.reset()
    const from = started()
    await run()
    report(what, PINS, from)
    console.log(
      `${''.padEnd(34)} event loop delay p99 ${(delay.percentile(99) / 1e6).toFixed(1)} ms, max ${(delay.max / 1e6).toFixed(1)} ms`,
    )
  }
  // Measure a baseline for comparison: plain LevelDB writing the same records in the same order.
  const { cidToBytes } = await import('@cluster/runtime/forms')
  const rawStores = levelStores(join(root, 'raw'))
  await (await rawStores.open()).close()
  const raw = await rawStores.create()
  const sample = Math.min(PINS, 100_000)
  const records = Array.from({ length: sample }, (_, n) => pinAt(n)).map((pin) => ({
    type: 'put' as const,
    key: cidToBytes(pin.cid),
    value: encodePinRecord(pin),
  }))
  const rawFrom = started()
  for (let at = 0; at < sample; at += 500) await raw.level.batch(records.slice(at, at + 500))
  report('LevelDB alone', sample, rawFrom)
  await raw.discard()
  const stores = levelStores(join(root, 'state'))
  let state = await PinState.open({ stores, clock: systemClock, logger })
  await timed('import', () =>
    state.replaceWith(2, importPins(createReadStream(file, { highWaterMark: 256 * 1024 }), { file })),
  )
  if (state.count !== PINS) throw new Error(`${state.count} pins instead of ${PINS}`)
  await timed('index', () => state.buildIndex())
  await timed('export', async () => {
    const to = createWriteStream(join(root, 'export.jsonl'))
    for await (const text of exportPins(state.records())) if (!to.write(text)) await once(to, 'drain')
    to.end()
    await once(to, 'finish')
  })
  await timed('listing', async () => {
    for await (const _ of state.list());
  })
  const { timestamp: middle = 0n } = pinAt(PINS >> 1)
  const { timestamp: recent } = pinAt(PINS - 100)
  const searches: Record<string, PinCriteria> = {
    'a name': { name: 'pin-7' },
    'missing metadata': { metadata: [['key', 'value']] },
    '1,000 seconds': { since: middle, until: middle + 999_000_000_000n },
    'the newest 100': { oldestWanted: () => recent },
    'missing text': { text: 'no such' },
    'missing CID text': { text: 'nosuchcid' },
  }
  for (const [what, criteria] of Object.entries(searches)) {
    const from = performance.now()
    for await (const _ of state.list({ criteria }));
    console.log(`search: ${what.padEnd(16)} ${(performance.now() - from).toFixed(1).padStart(7)} ms`)
  }
  const snapshotFile = join(root, 'snapshot')
  await timed('snapshot', async () => {
    const snapshot = await state.snapshot()
    const to = createWriteStream(snapshotFile)
    for await (const bytes of snapshot.read()) if (!to.write(bytes)) await once(to, 'drain')
    to.end()
    await once(to, 'finish')
    await snapshot.close()
  })
  await timed('restore', () =>
    state.restore(
      { index: 9, term: 1, configuration: { servers: [] }, configurationIndex: 0 },
      createReadStream(snapshotFile, { highWaterMark: 256 * 1024 }),
    ),
  )
  await state.close()
  const from = started()
  state = await PinState.open({ stores, clock: systemClock, logger })
  report('open', state.count, from)
  await checkLines('the restored pinset', linesOf(state), PINS)
  await checkLines('the export', linesIn(join(root, 'export.jsonl')), PINS)
  await state.close()
  // Simulate a store from a release that did not save pinset digests, so that the digest has to be computed from all
  // pins.
  const level = await stores.open()
  const { key, value } = metaPut({ applied: 9, count: PINS })
  await level.put(key, value)
  await stores.close(level)
  state = await PinState.open({ stores, clock: systemClock, logger })
  await timed('digest of old data', async () => {
    while (state.digestAt(9) === undefined) await setTimeout(1)
  })
  await state.buildIndex()
  // Spread the writes over the whole key range.
  const changed = Array.from({ length: APPLIED }, (_, n) => (n * 7_919) % PINS)
  for (const type of ['pin', 'unpin'] as const) {
    const first = state.appliedIndex() + 1
    const entries: Entry[] = changed.map((n, i) => ({
      index: first + i,
      term: 1,
      type: EntryType.command,
      data: encodeLogOp({ type, pin: pinAt(n) }),
    }))
    const again = started()
    for (let at = 0; at < entries.length; at += 256) await state.apply(entries.slice(at, at + 256))
    report(`${type} existing pins`, APPLIED, again)
  }
  const removed = new Set(changed)
  await checkLines('the pinset', linesOf(state), PINS, (n) => (removed.has(n) ? undefined : pinAt(n)))
  await state.close()
} finally {
  await rm(root, { recursive: true, force: true })
}
