import { account, cidsOf, reaches } from '@cluster/account-service/harness'
import {
  type AccountView,
  type AddOptions,
  dateOf,
  isIncompleteVersion,
  lastRunOf,
  nanosOf,
  type Operations,
  PinKey,
  pinMarks,
  retentionOf,
  retentionText,
  versionAt,
} from '@cluster/interface'
import { addOptions, flat, once, SeededRandom } from '@cluster/testkit'
import { clockOffBy, now, pass, run } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'
import { backupOf } from './support.ts'

const DAY = 86_400_000
const SOURCE = { [PinKey.savedFrom]: 'laptop:/docs' }

type Night = Partial<AddOptions> & { readonly bytes?: number; readonly as?: AccountView }

async function start() {
  const wall = { ms: 0 }
  const { cluster, session } = await virtualPeer({ clock: clockOffBy(wall) })
  const owner = await account(cluster, 'alice')
  const laptop = cluster.viewOf('alice', ['read', 'add', 'pin'])
  const list = async () => (await owner.requests.list({ name: 'docs' })).requests
  return {
    cluster,
    owner,
    wall,
    list,
    /** Uploads `text` as `save` does, waits until the version is pinned, and returns what it has lost. */
    async save(text: string, { bytes = 1_000, as = laptop, metadata, ...more }: Night = {}) {
      const sources = ReadableStream.from([{ type: 'file' as const, path: 'f', content: once(text.padEnd(bytes)) }])
      const options = { name: 'docs', keep: 'inherit', metadata: { text, ...SOURCE, ...metadata }, ...more }
      const last = (await run(Array.fromAsync(as.add(sources, addOptions(options))))).at(-1)
      await reaches(owner, last?.version ?? '', 'pinned')
      await pass(40)
      return last?.loss
    },
    /** Newest first. Incomplete ones end with a question mark. */
    texts: async () => (await list()).map((each) => `${each.metadata.text}${isIncompleteVersion(each) ? '?' : ''}`),
    policy: async () => retentionText(retentionOf(await list())),
    /** Gives the only version the marks that an earlier release has written. */
    async remark(marks: Readonly<Record<string, string>>) {
      const [line = ''] = (await backupOf(cluster)).split('\n').filter((each) => each.startsWith('{"request"'))
      const { request } = JSON.parse(line)
      const former = { ...request, metadata: { text: request.metadata.text, ...SOURCE, ...marks } }
      const put = { type: 'put', how: 'update', request: former, allocations: [] }
      await run(session.accountLog?.commit([JSON.stringify(put)]) ?? expect.unreachable())
    },
  }
}

async function textAt(api: Operations, cid: string): Promise<string> {
  const file = await api.fileAt?.(`/ipfs/${cid}`)
  return Buffer.concat(await Array.fromAsync(file?.read() ?? []))
    .toString()
    .trim()
}

describe('retention', () => {
  it('keeps the days before a burst of runs', async () => {
    const { save, texts, wall } = await start()
    await save('monday', { keep: 7 })
    wall.ms += DAY
    for (const text of 'abcdefghi') await save(text)
    expect(await texts()).toEqual([...'ihgfedc', 'monday'])
  })

  it.each([
    [{ keep: 2 }, '2'],
    [{ keep: 7, metadata: { [PinKey.retention]: '7' } }, '7'],
  ])('only counts with %o', async (first, count) => {
    const { save, texts, policy, wall } = await start()
    await save('first', first)
    for (const text of 'abcdefg') {
      wall.ms += 40 * DAY
      await save(text)
    }
    expect([await policy(), await texts()]).toEqual([count, [...'gfedcba'].slice(0, Number(count))])
  })

  it('keeps the default policy if the name is removed during an upload', async () => {
    const { owner, save, list, policy } = await start()
    await save('first')
    async function* content() {
      yield Buffer.from('second')
      for (const { id } of await list()) await owner.requests.remove(id)
      yield Buffer.alloc(1_000)
    }
    const sources = ReadableStream.from([{ type: 'file' as const, path: 'f', content: content() }])
    await run(Array.fromAsync(owner.add(sources, addOptions({ name: 'docs', keep: 'inherit', metadata: SOURCE }))))
    await save('third')
    expect([await policy(), (await list()).length]).toEqual(['7,7d,5w,14m', 2])
  })

  it('gives a backup of 1.3.0 the calendar', async () => {
    const { remark, save, texts, wall } = await start()
    await save('old', { keep: 7, metadata: { [PinKey.retention]: '7' } })
    await remark({})
    wall.ms += DAY
    for (const text of 'abcdefg') await save(text)
    expect(await texts()).toEqual([...'gfedcba', 'old'])
  })

  it.each<[string, Night]>([
    ['lower the policy', { keep: 1 }],
    ['change it', { keep: '30d' }],
    ['accept a loss', { acceptsLoss: true }],
    ['lower the replication', { replicationFactorMin: 1, replicationFactorMax: 1 }],
    ['displace a version with one that expires', { expireAt: nanosOf(Date.UTC(2100, 0)) }],
  ])('does not let a token without unpin %s', async (_, night) => {
    const { save, owner, policy } = await start()
    await save('a')
    await expect(save('b', night)).rejects.toMatchObject({ code: 'SCOPE_MISSING' })
    await save('c', { keep: '7,7d,5w,14m', metadata: { [PinKey.retention]: '1', [PinKey.dates]: '1' } })
    expect(await policy()).toBe('7,7d,5w,14m')
    await save('b', { ...night, as: owner, isConfirmed: true })
  })

  it('does not let such a token add to a name that is no backup', async () => {
    const { save, owner } = await start()
    await run(owner.requests.set({ name: 'docs', cid: 'bafkqaaa' }))
    await expect(save('b')).rejects.toMatchObject({ code: 'SCOPE_MISSING' })
  })

  it('applies a lower policy at once, also after a night without changes', async () => {
    const { save, owner, texts } = await start()
    for (const text of 'abcd') await save(text)
    await save('d', { keep: '2,1y', as: owner, isConfirmed: true })
    expect(await texts()).toEqual(['d', 'c'])
  })

  it('keeps content that has returned for its first day too', async () => {
    const { save, list, wall } = await start()
    const monday = now()
    for (const text of ['a', 'b', 'a']) {
      await save(text, { keep: '1,7d' })
      wall.ms += DAY
    }
    wall.ms -= DAY
    await save('c')
    expect(versionAt(await list(), monday + DAY / 2)?.metadata.text).toBe('a')
  })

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

describe('a backup of 2.0.0, saved with a token without unpin,', () => {
  it.each([
    ['7,7d,5w,12m', 'inherit', '7,7d,5w,14m'],
    ['7,7d,5w,12m', '7,7d,5w,12m', '7,7d,5w,12m'],
    ['1,30d', '30d', '7,30d'],
    ['1,30d', '1,30d', '1,30d'],
    ['1,30d', 'inherit', '1,30d'],
  ])('goes from %s with keep=%s to %s, and stays there', async (stored, keep, expected) => {
    const { save, remark, list, policy } = await start()
    await save('old')
    await remark({ [PinKey.retention]: stored })
    for (const [text, night] of Object.entries({ a: { keep }, b: {}, c: { keep } })) {
      await save(text, night)
      expect(await policy()).toBe(expected)
      // A peer of 2.0.0 applies the same policy only if the mark has all of its numbers.
      expect((await list())[0]?.metadata[PinKey.retention]?.split(/[, ]/)).toEqual(expected.split(','))
    }
  })
})

describe('another policy', () => {
  const refusal = (count: number, total: number) => ({ code: 'KEEP_UNCONFIRMED', data: { count, total } })

  it('keeps the last seven versions if it has no count', async () => {
    const { save, owner, texts } = await start()
    for (const text of 'abcdefg') await save(text)
    await save('h', { keep: '1y', as: owner })
    expect(await texts()).toEqual([...'hgfedcb'])
  })

  it('unpins more than the former one only if that is confirmed, and then runs without', async () => {
    const { save, owner, texts, wall } = await start()
    for (const text of 'abcdefghi') {
      await save(text)
      wall.ms += 40 * DAY
    }
    const night = { keep: '1y', as: owner }
    await expect(save('j', night)).rejects.toMatchObject(refusal(3, 9))
    expect(await texts()).toEqual([...'ihgfedcba'])
    await save('j', { ...night, isConfirmed: true })
    await save('k', night)
    expect(await texts()).toEqual([...'kjihgfe'])
  })

  it('is refused before the content is read', async () => {
    const { save, owner } = await start()
    await save('a')
    const content = { [Symbol.asyncIterator]: () => expect.unreachable('the content was read') }
    const sources = ReadableStream.from([{ type: 'file' as const, path: 'f', content }])
    const added = owner.add(sources, addOptions({ name: 'docs', keep: 1, metadata: SOURCE }))
    await expect(run(Array.fromAsync(added))).rejects.toMatchObject(refusal(1, 1))
  })

  it('is refused at the commit for versions that came during the upload', async () => {
    const { owner, list } = await start()
    async function* content() {
      await owner.requests.set({ name: 'docs', cid: 'bafkqaaa' }, { keep: 5 })
      yield Buffer.from('late')
    }
    const sources = ReadableStream.from([{ type: 'file' as const, path: 'f', content: content() }])
    const added = owner.add(sources, addOptions({ name: 'docs', keep: 1 }))
    await expect(run(Array.fromAsync(added))).rejects.toMatchObject(refusal(1, 1))
    expect((await list()).map(({ cid }) => cid)).toEqual(['bafkqaaa'])
  })

  it('is judged in the same way for a CID, which does not count if it is a version already', async () => {
    const { save, owner, list } = await start()
    for (const text of 'abc') await save(text, { keep: 5 })
    const [c, b] = (await list()).map(({ cid }) => cid)
    const set = (keep: number, isConfirmed?: boolean) =>
      run(owner.requests.set({ name: 'docs', cid: b ?? '' }, { keep, isConfirmed }))
    await set(3)
    await expect(set(2)).rejects.toMatchObject(refusal(1, 3))
    await set(2, true)
    await pass(1_000)
    expect((await list()).map(({ cid }) => cid)).toEqual([b, c])
  })
})

describe('a suspicious night', () => {
  const census = (files: number, mounts = '') => ({
    metadata: { [PinKey.savedFiles]: `${files}`, [PinKey.savedMounts]: mounts },
  })

  it.each<[string, Night]>([
    [' bytes', { ...census(10, 'my%20photos'), bytes: 400 }],
    ['4 of 10 files', census(4, 'my%20photos')],
    ['mounted at "my photos"', census(10)],
    ['mounted at', { takesOver: true, metadata: { ...census(10).metadata, [PinKey.savedFrom]: 'new:/docs' } }],
  ])('reports "%s", and displaces nothing until it is accepted', async (why, night) => {
    const { save, owner, texts } = await start()
    for (const text of 'ab') expect(await save(text, { keep: 2, ...census(10, 'my%20photos') })).toBeUndefined()
    for (const text of 'cde') expect(await save(text, night)).toContain(why)
    expect(await texts()).toEqual(['e?', 'd?', 'b', 'a'])
    expect(await save('e', { ...night, acceptsLoss: true, as: owner })).toBeUndefined()
    expect(await save('f', night)).toBeUndefined()
    expect(await texts()).toEqual(['f', 'e'])
  })

  it('leaves a quota the room of the version that the next good one displaces', async () => {
    const { cluster, save, texts, policy } = await start()
    await run(cluster.accounts.setQuota('alice', { bytes: 350_000 }))
    for (const text of 'abc') await save(text.repeat(100_000), { keep: 3, metadata: { text } })
    await save('d')
    for (const text of 'efg') await save(text.repeat(100_000), { metadata: { text } })
    expect([await policy(), await texts()]).toEqual(['3', ['g', 'f', 'e']])
  })

  it('ends when the content is back', async () => {
    const { save, texts } = await start()
    await save('a')
    await save('b', { bytes: 10 })
    expect([await save('a'), await save('c')]).toEqual([undefined, undefined])
    expect(await texts()).toEqual(['c', 'a', 'b?'])
  })
})

describe('a name', () => {
  it.each([
    ['another folder', { [PinKey.savedFrom]: 'laptop:/other' }, 'not of laptop:/other'],
    ['another machine of the same name', { [PinKey.savedOn]: 'two' }, 'another machine'],
  ])('refuses %s until that takes over', async (_, metadata, why) => {
    const { save } = await start()
    const first = { metadata: { [PinKey.savedOn]: 'one' } }
    await save('a', first)
    await expect(save('b', { metadata })).rejects.toThrow(why)
    await save('b', { metadata, takesOver: true })
    await save('c', { metadata })
    await expect(save('d', first)).rejects.toThrow('--take-over')
  })

  it('refuses a plain upload, which would be restored in place of the backup', async () => {
    const { save } = await start()
    await save('a')
    await expect(save('b', { keep: undefined })).rejects.toThrow('is the name of a backup')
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
