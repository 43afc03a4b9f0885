import { spawnSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Pin, pinOf } from '@cluster/interface'
import { encodePinRecord } from '@cluster/pinset'
import { systemClock } from '@cluster/runtime'
import { checkRecords, MemoryLogger } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import { levelStores, PinState } from '../src/index.ts'

/**
 * Measures the memory use and startup time of a process that only holds a pinset. Run it with `node
 * --conditions=@cluster/source bench/at-rest.ts [PINS]`.
 */

const [, script = '', count = '1000000', folder] = process.argv
const logger = new MemoryLogger()
const rss = (): string => `${Math.round(process.memoryUsage.rss() / 1e6)} MB RSS`

if (folder === undefined) {
  const root = await mkdtemp(join(tmpdir(), 'pin-state-rest-'))
  try {
    const state = await PinState.open({ stores: levelStores(root), clock: systemClock, logger })
    await state.replaceWith(1, pins(Number(count)))
    await state.close()
    const args = ['--conditions=@cluster/source', script, count, root]
    process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1
  } finally {
    await rm(root, { recursive: true, force: true })
  }
} else {
  console.log(`before opening            ${rss()}`)
  const from = performance.now()
  const state = await PinState.open({ stores: levelStores(folder), clock: systemClock, logger })
  console.log(`${state.count} pins open in ${Math.round(performance.now() - from)} ms, ${rss()}`)
  let first = 0
  const listed = performance.now()
  for await (const _ of state.list()) first ||= performance.now() - listed
  console.log(
    `listed: first chunk after ${first.toFixed(1)} ms, all after ${Math.round(performance.now() - listed)} ms, ${rss()}`,
  )
  await checkRecords('the pinset', { count: Number(count), at: (n) => pinAt(n).cid }, numbered(state))
  await state.close()
}

async function* numbered(state: PinState) {
  for await (const pins of state.list()) for (const { name, cid } of pins) yield [Number(name.slice(4)), cid] as const
}

function pinAt(n: number): Pin {
  const digest = new Uint8Array(32)
  new DataView(digest.buffer).setUint32(0, Math.imul(n, 2_654_435_761) >>> 0)
  new DataView(digest.buffer).setUint32(28, n)
  return pinOf(CID.createV1(0x70, create(0x12, digest)).toString(), { name: `pin-${n}` })
}

async function* pins(total: number) {
  for (let n = 0; n < total; n += 500) {
    yield Array.from({ length: Math.min(500, total - n) }, (_, i) => encodePinRecord(pinAt(n + i)))
  }
}
