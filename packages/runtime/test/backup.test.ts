import { gzipSync } from 'node:zlib'
import type { BackupTrailer } from '@cluster/interface'
import { checkBackup, checked, withTrailer } from '@cluster/runtime/backup'
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'

const TRAILER = { cluster: 'c', index: 7, time: '2026-12-20T10:00:00.000Z' }

async function* from<T>(items: readonly T[]): AsyncGenerator<T> {
  yield* items
}

const backupOf = async (lines: readonly string[]): Promise<Buffer> =>
  Buffer.from((await Array.fromAsync(withTrailer(from(lines), TRAILER))).join(''))

/** Splits the bytes into chunks at these offsets. */
const cutAt = (bytes: Buffer, offsets: readonly number[]): Buffer[] => {
  const ends = [...offsets.map((place) => place % (bytes.length + 1)), bytes.length].sort((a, b) => a - b)
  return ends.map((end, i) => bytes.subarray(ends[i - 1] ?? 0, end))
}

const texts = fc.array(
  fc.string().map((text) => `${JSON.stringify({ text })}\n`),
  { maxLength: 5 },
)

it('round-trips a backup with any chunking', async () => {
  await fc.assert(
    fc.property(texts, fc.array(fc.nat(500)), async (lines, offsets) => {
      const bytes = await backupOf(lines)
      let trailer: BackupTrailer | undefined
      const reading = async function* () {
        trailer = yield* checked(from(cutAt(bytes, offsets)), 'b')
      }
      expect(Buffer.concat(await Array.fromAsync(reading()))).toEqual(bytes)
      expect(trailer).toMatchObject({ ...TRAILER, format: 1, pins: lines.length })
    }),
  )
})

it('rejects a backup that is truncated anywhere or has a changed byte', async () => {
  const bytes = await backupOf(['{"cid":"a"}\n', '{"cid":"b"}\n'])
  const reading = (backup: Buffer) => checkBackup(from([backup]), 'pins.backup')
  for (let length = 0; length < bytes.length - 1; length++) {
    await expect(reading(bytes.subarray(0, length)), `${length} bytes`).rejects.toMatchObject({
      code: 'BACKUP_DAMAGED',
    })
  }
  const changed = Buffer.from(bytes)
  changed.write('x', 8)
  await expect(reading(changed)).rejects.toThrow('pins.backup is not an intact backup: checksum mismatch')
})

it('rejects a backup from a newer version and names the fix', async () => {
  const newer = Buffer.from('{"backup":{"format":3,"more":1}}\n')
  await expect(checkBackup(from([newer]), 'b')).rejects.toThrow('use the version that wrote it')
})

const editing = fc.record({
  lineEnds: fc.array(fc.constantFrom('\n', '\r\n', '\r', '\r\r\n', '\n\n'), { minLength: 1 }),
  finalEnds: fc.nat(3),
  hasMark: fc.boolean(),
  encoding: fc.constantFrom<BufferEncoding>('utf8', 'utf16le'),
})
type Editing = typeof editing extends fc.Arbitrary<infer T> ? T : never

const edited = (lines: readonly string[], { lineEnds, finalEnds, hasMark, encoding }: Editing): Buffer => {
  const endOf = (i: number) => (lineEnds[i % lineEnds.length] ?? '').repeat(i === lines.length - 1 ? finalEnds : 1)
  return Buffer.from((hasMark ? '\ufeff' : '') + lines.map((line, i) => line + endOf(i)).join(''), encoding)
}
const linesOf = async (names: readonly string[]) =>
  (await backupOf(names.map((name) => `${JSON.stringify({ name })}\n`))).toString().split('\n').slice(0, -1)
const names = (minLength: number) => fc.array(fc.string({ unit: 'binary' }), { minLength, maxLength: 5 })
const offsets = fc.array(fc.nat(1_000), { maxLength: 200, size: 'max' })

it('accepts a backup whose line endings, byte order mark or encoding an editor has changed', async () => {
  await fc.assert(
    fc.property(names(0), editing, offsets, async (pins, how, cuts) => {
      const bytes = edited(await linesOf(pins), how)
      expect(await checkBackup(from(cutAt(bytes, cuts)), 'b')).toMatchObject({ pins: pins.length })
    }),
  )
})

it('still rejects a re-encoded backup if a line is lost, repeated, split, joined or changed', async () => {
  const damage = fc.constantFrom<(line: string, next: string) => string[]>(
    (_line, next) => [next],
    (line, next) => [line, line, next],
    (line, next) => [line.slice(0, 3), line.slice(3), next],
    (line, next) => [line + next],
    (line, next) => [line.replace(':"', ':" '), next],
  )
  await fc.assert(
    fc.property(names(1), editing, offsets, damage, fc.nat(), async (pins, how, cuts, harm, where) => {
      const lines = await linesOf(pins)
      const at = where % pins.length
      const bytes = edited(lines.toSpliced(at, 2, ...harm(lines[at] ?? '', lines[at + 1] ?? '')), how)
      await expect(checkBackup(from(cutAt(bytes, cuts)), 'b')).rejects.toMatchObject({ code: 'BACKUP_DAMAGED' })
    }),
  )
})

it('names compression as a reason why a backup cannot be read', async () => {
  await expect(checkBackup(from([gzipSync(await backupOf([]))]), 'b')).rejects.toThrow('or the file is compressed')
})

it('rejects an unterminated line after 16 MiB without buffering it', async () => {
  const chunk = Buffer.alloc(1024 * 1024, 'x')
  const concat = vi.spyOn(Buffer, 'concat')
  onTestFinished(() => concat.mockRestore())
  let sent = 0
  const endless = async function* () {
    while (++sent < 100) yield chunk
  }
  await expect(checkBackup(endless(), 'b')).rejects.toThrow('a line exceeds the maximum length')
  expect([sent, concat.mock.calls.length]).toEqual([17, 0])
})

it('reads the admissions of a backup only if each count can be kept and raised', async () => {
  const counts = fc.dictionary(fc.stringMatching(/^[a-zA-Z1-9]{1,52}$/), fc.nat(), { noNullPrototype: true })
  const read = async (admissions: unknown) => {
    const { backup } = JSON.parse((await backupOf([])).toString())
    return checkBackup(from([Buffer.from(`${JSON.stringify({ backup: { ...backup, admissions } })}\n`)]), 'b')
  }
  await fc.assert(
    fc.asyncProperty(counts, async (counts) => {
      expect((await read({ secretId: 's', counts })).admissions).toEqual({ secretId: 's', counts })
    }),
  )
  const invalid = [null, { a: -1 }, { a: 0.5 }, { a: '1' }, { a: Number.MAX_SAFE_INTEGER }, { '': 1 }]
  for (const admissions of [null, 1, { counts: {} }, ...invalid.map((counts) => ({ secretId: 's', counts }))])
    await expect(read(admissions)).rejects.toMatchObject({ code: 'BACKUP_DAMAGED' })
})
