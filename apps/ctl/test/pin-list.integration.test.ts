import { Readable } from 'node:stream'
import { type HistoryEntry, pinOf } from '@cluster/interface'
import { cidFromBytes } from '@cluster/runtime/forms'
import { expect, it, onTestFinished, vi } from 'vitest'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'

const cidOf = (n: number): string => cidFromBytes(Buffer.from([1, 0x55, 0x12, 32, ...Buffer.alloc(31), n]))
const [A, B] = [cidOf(1), cidOf(2)]

async function start(...pinned: string[]) {
  const { api, host } = await startCluster()
  for (const cid of pinned) api.pinset.set(cid, pinOf(cid))
  const pin = (input: string | Buffer, ...words: string[]) => {
    // `add` gets one byte at a time, to split every character and line break. `rm` would write each byte to disk.
    const whole = Buffer.from(input)
    const bytes = words[0] === 'add' ? [...whole].map((byte) => Buffer.of(byte)) : [whole]
    const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from(bytes) as never)
    onTestFinished(() => stdin.mockRestore())
    return runProgram(['-l', host, 'pin', ...words])
  }
  return { pin, api, pinned: () => [...api.pinset.keys()].sort() }
}

const WINDOWS = `\uFEFF${A}\r\n\r\n# a comment\r\n /ipfs/${B} \r\n`

it.each([
  ['UTF-8 with CRLF', Buffer.from(WINDOWS)],
  ['UTF-16', Buffer.from(WINDOWS, 'utf16le')],
  ['no final line break', Buffer.from(`${A}\n${B}`)],
])('pin add and pin rm read a list: %s', async (_, list) => {
  const { pin, api, pinned } = await start()
  expect(await pin(list, 'add', '--name', 'n', '-')).toEqual({ code: 0, stdout: '2 pinned, 0 failed\n', stderr: '' })
  expect([...api.pinset.values()].map(({ name }) => name)).toEqual(['n', 'n'])
  expect(await pin(list, 'rm', '--dry-run', '-')).toMatchObject({ code: 0, stdout: expect.stringContaining('2 to be') })
  expect(await pin(list, 'rm', '-')).toEqual({
    code: 0,
    stdout: '2 unpinned, 0 failed\n',
    stderr: expect.stringContaining('there is no undo'),
  })
  expect(pinned()).toEqual([])
})

it('pin add pins the valid lines, and fails', async () => {
  const { pin, pinned } = await start()
  expect(await pin(`${A}\r\n${B} a name\r\n`, 'add', '-')).toEqual({
    code: 1,
    stdout: '1 pinned, 1 failed\n',
    stderr: expect.stringMatching(/^error on line 2: .*use "pin import"\n$/),
  })
  expect(pinned()).toEqual([A])
})

it.each([
  [['--name', ''], 'it is empty'],
  [['--search='], 'it is empty'],
  [['--before', ''], 'it is empty'],
  [['--filter', 'nonsense,'], 'invalid filter name'],
  [['--metadata', '=v'], 'unknown parameter'],
  [['--name', 'other', A], 'cannot be combined'],
])('pin ls %j is refused instead of listing pins', async (words, why) => {
  const { code, stdout, stderr } = await (await start(A)).pin('', 'ls', ...words)
  expect(code).not.toBe(0)
  expect(stdout + stderr).toContain(why)
  expect(stdout).not.toContain(A)
})

it('pin rm unpins nothing if a line is invalid', async () => {
  const { pin, pinned } = await start(A)
  expect(await pin(`${A}\nnonsense!`, 'rm', '-')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('nothing was unpinned, because of 1 invalid line'),
  })
  expect(pinned()).toEqual([A])
})

it('pin rm fails for a CID that is not pinned, and unpins the others', async () => {
  const { pin, pinned } = await start(B)
  const { code, stdout } = await pin(`${A}\n${B}\n`, 'rm', '-')
  expect([code, stdout]).toEqual([1, `remove ${A}: ERROR: pin is not part of the pinset\n1 unpinned, 1 failed\n`])
  expect(pinned()).toEqual([])
})

it('pin rm unpins nothing if the list breaks off anywhere inside a CID', async () => {
  const { pin, pinned } = await start(A, B)
  for (let length = 1; length < B.length; length++) {
    const { code, stderr } = await pin(`${A}\n${B.slice(0, length)}`, 'rm', '-')
    expect([code, stderr, pinned()]).toEqual([1, expect.stringContaining('nothing was unpinned'), [A, B].sort()])
  }
})

it('pin rm accepts a CID that is listed twice', async () => {
  const { pin } = await start(A)
  expect(await pin(`${A}\n/ipfs/${A}\n`, 'rm', '-')).toMatchObject({
    code: 0,
    stdout: '1 unpinned, 1 already unpinned, 0 failed\n',
  })
})

it('pin rm can be repeated, but still fails for a CID that the history does not show as unpinned', async () => {
  const { pin, api } = await start(B)
  const typo = cidOf(3)
  const info = { operation: '3f9c2a71d0be', command: 'unpin', user: '', time: 0, heldUntil: undefined }
  const entries: HistoryEntry[] = [
    { ...info, change: 'overwrite', pin: pinOf(typo) },
    { ...info, change: 'unpin', pin: pinOf(A) },
  ]
  Object.assign(api, { history: () => Readable.from([entries]) })
  expect(await pin(`${A}\n${B}\n`, 'rm', '-')).toMatchObject({
    code: 0,
    stdout: '1 unpinned, 1 already unpinned, 0 failed\n',
  })
  expect(await pin(`${A}\n${typo}\n`, 'rm', '-')).toMatchObject({
    code: 1,
    stdout: `remove ${typo}: ERROR: pin is not part of the pinset\n0 unpinned, 1 already unpinned, 1 failed\n`,
  })
})

it.each([`/ipfs/${B}`, B, `/ipfs/${B}/`, `/ipfs/${B}/sub`, `/ipfs/${B}/sub/`])(
  'pin rm unpins nothing if a list of paths breaks off at %s',
  async (last) => {
    const { pin, api } = await start(A, B)
    const unpinPath = vi.spyOn(api, 'unpinPath').mockResolvedValue(pinOf(A))
    const list = `/ipfs/${A}/sub/file\n${last}`
    expect(await pin(list, 'rm', '-')).toMatchObject({ code: 1, stderr: expect.stringContaining('may be truncated') })
    expect(unpinPath).not.toHaveBeenCalled()
    for (const whole of [`${list}\n`, `${list}\r`, `/ipfs/${A}/sub/file\n/ipfs/${B}/sub/other`])
      expect((await pin(whole, 'rm', '-')).stderr).not.toContain('truncated')
    expect(unpinPath).toHaveBeenCalled()
  },
)

it.each([[['rm']], [['rm', '-', A]], [['rm', '--wait', '-']], [['rm', '--dry-run', A]], [['rm', '--purge', A]]])(
  'pin %j is refused',
  async (words) => {
    const { pin, pinned } = await start(A)
    expect(await pin(`${A}\n`, ...words)).toMatchObject({ code: 1 })
    expect(pinned()).toEqual([A])
  },
)

it.each([
  [['status', '--filter='], 'invalid filter name'],
  [['status', '--filter=pin_error', 'bafkqaaa'], 'cannot be combined'],
  [['pin', 'ls', '--filter=meta-pin', 'bafkqaaa'], 'cannot be combined'],
])('%j is refused, since the filter would have no effect', async (words, why) => {
  const { host } = await startCluster()
  expect(await runProgram(['--host', host, ...words])).toMatchObject({ code: 1, stderr: expect.stringContaining(why) })
})
