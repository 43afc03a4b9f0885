import { Tables } from '@cluster/accounts'
import { recordOf } from '@cluster/accounts/harness'
import { versionAt } from '@cluster/accounts/versions'
import { nanosOf, PinKey } from '@cluster/interface'
import { addOptions } from '@cluster/testkit'
import { clockOffBy, now, pass, run } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { backUpTo, DAY, type Night, SOURCE } from './support/backups.ts'
import { startService } from './support/service.ts'

async function start() {
  const wall = { ms: 0 }
  const { cluster, session } = await startService({ clock: clockOffBy(wall) })
  const backup = await backUpTo(cluster)
  /** Gives the only version the marks that an earlier release has written. */
  async function remark(marks: Readonly<Record<string, string>>) {
    const log = session.accountLog ?? expect.unreachable()
    const [{ id = '' } = {}] = await backup.list()
    const request = recordOf(new Tables(log.rows).request('alice', id) ?? expect.unreachable())
    const former = { ...request, metadata: { text: request.metadata.text, ...SOURCE, ...marks } }
    await run(log.commit([JSON.stringify({ type: 'put', how: 'update', request: former, allocations: [] })]))
  }
  return { cluster, wall, remark, ...backup }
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
