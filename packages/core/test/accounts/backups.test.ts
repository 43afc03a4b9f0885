import { backUpTo, cidsOf, DAY } from '@cluster/account-service/harness'
import { dateOf, lastRunOf } from '@cluster/accounts/versions'
import { type Operations, PinKey, pinMarks } from '@cluster/interface'
import { flat, SeededRandom } from '@cluster/testkit'
import { clockOffBy, now, run } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

async function start() {
  const wall = { ms: 0 }
  const { cluster } = await virtualPeer({ clock: clockOffBy(wall) })
  return { cluster, wall, ...(await backUpTo(cluster)) }
}

async function textAt(api: Operations, cid: string): Promise<string> {
  const file = await api.fileAt?.(`/ipfs/${cid}`)
  return Buffer.concat(await Array.fromAsync(file?.read() ?? []))
    .toString()
    .trim()
}

describe('retention', () => {
  it('counts a night without changes as a run, and neither as a version nor as a change to undo', async () => {
    const { save, list, owner, wall } = await start()
    await save('a', { metadata: { [PinKey.savedEvery]: `${DAY}` } })
    wall.ms += DAY
    await save('a')
    const versions = await list()
    expect(
      versions.map((each) => [Math.round((lastRunOf(each) - dateOf(each)) / DAY), pinMarks(each).everyMs]),
    ).toEqual([[1, DAY]])
    expect(await flat(owner.history?.({}))).toEqual([])
  })
})

interface Run {
  readonly text: string
  /** Undefined if the clock was wrong. */
  readonly date: number | undefined
}

/** The default policy over all runs that there have ever been, written the slow way. */
function expected(runs: readonly Run[]): ReadonlySet<string> {
  const iso = (ms: number) => new Date(ms).toISOString()
  const monday = (ms: number) => ms - ((new Date(ms).getUTCDay() + 6) % 7) * DAY
  const newestOf = (periodOf: (ms: number) => string, count: number) =>
    [...new Map(runs.flatMap((each) => (each.date ? [[periodOf(each.date), each] as const] : []))).values()].slice(
      -count,
    )
  const kept = [
    ...runs.slice(-7),
    ...newestOf((ms) => iso(ms).slice(0, 10), 7),
    ...newestOf((ms) => iso(monday(ms)).slice(0, 10), 5),
    ...newestOf((ms) => iso(ms).slice(0, 7), 14),
  ]
  return new Set(kept.map(({ text }) => text))
}

/** What happens in each night: how often `save` runs, how wrong the clock is, and whether the folder is nearly empty. */
function yearOf(seed: number) {
  const random = new SeededRandom(seed)
  const wrongDays = new Map([
    [100, 365],
    [300, -70],
  ])
  return Array.from({ length: 400 }, (_, day) => {
    const luck = day < 10 || wrongDays.has(day) ? 1 : random.next()
    const runs = luck < 0.05 ? 0 : luck < 0.07 ? 9 : 1
    return { day, runs, offMs: (wrongDays.get(day) ?? 0) * DAY, isEmptied: day >= 200 && day < 212 }
  })
}

it('a year with missed nights, bursts, an emptied folder and clock jumps keeps what the policy says', async () => {
  const { cluster, owner, save, list, wall } = await start()
  const all: Run[] = []
  let calmNights = 0
  let exactNights = 0
  for (const { day, runs, offMs, isEmptied } of yearOf(Number(process.env.TEST_SEED ?? 1))) {
    wall.ms = day * DAY + offMs
    for (let n = 0; n < runs; n++) {
      const text = `${day}.${n}`
      expect((await save(text, { bytes: isEmptied ? 100 : 1_000 })) !== undefined, text).toBe(isEmptied)
      if (!isEmptied) all.push({ text, date: offMs === 0 ? now() + wall.ms : undefined })
    }
    const dated = (texts: ReadonlySet<unknown>) => all.filter(({ text, date }) => date !== undefined && texts.has(text))
    const kept = dated(new Set((await list()).map(({ metadata }) => metadata.text)))
    const wanted = dated(expected(all))
    expect(kept, `day ${day}`).toEqual(expect.arrayContaining(wanted))
    // After a gap, the policy waits for the third night before it releases anything by the calendar.
    calmNights = runs === 0 || isEmptied || offMs !== 0 ? 0 : calmNights + 1
    if (calmNights < 3) continue
    expect(kept, `day ${day}`).toEqual(wanted)
    exactNights++
  }
  expect(exactNights).toBeGreaterThan(250)
  const versions = await list()
  for (const { cid, metadata } of versions) expect(await run(textAt(owner, cid))).toBe(metadata.text)
  expect(await cidsOf(cluster)).toEqual(versions.map(({ cid }) => cid).sort())
  expect(dateOf(versions[0] ?? expect.unreachable())).toBeCloseTo(all.at(-1)?.date ?? 0, -4)
}, 120_000)
