import { expect, it, onTestFinished, vi } from 'vitest'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

async function gc(...flags: string[]) {
  const { api, host } = await startCluster()
  const measured = { freedBytes: 30_000_000, heldBytes: 20_000 }
  api.garbage = (await api.repoGc()).map((each) => ({ ...each, more: 2, ...(each.peer !== OTHER && measured) }))
  return runProgram(['-l', host, ...flags, 'ipfs', 'gc'])
}

const LINE = 'one: freed 30 MB (2 blocks), keeps about 20 kB for undo'

it('prints one line per peer on a terminal, and how to free the rest', async () => {
  const { isTTY } = process.stdout
  onTestFinished(() => void Object.assign(process.stdout, { isTTY }))
  process.stdout.isTTY = true
  const lines = (await gc()).stdout.trimEnd().split('\n')
  expect(lines).toEqual([LINE, 'two: removed 2 blocks', expect.stringContaining('history --purge')])
})

it('says on stderr what it waits for', async () => {
  const { api, host } = await startCluster()
  const garbage = await api.repoGc()
  const { isTTY } = process.stderr
  onTestFinished(() => void Object.assign(process.stderr, { isTTY }))
  process.stderr.isTTY = true
  vi.spyOn(api, 'repoGc').mockImplementation(async () => {
    await vi.waitFor(() => expect(process.stderr.write).toHaveBeenCalled(), 4_000)
    return garbage
  })
  expect(await runProgram(['-l', host, 'ipfs', 'gc'])).toMatchObject({
    code: 0,
    stdout: expect.not.stringContaining('waiting'),
    stderr: expect.stringContaining('waiting for the peers to collect garbage'),
  })
})

it('gives scripts the bytes on stderr, or in JSON', async () => {
  expect(await gc()).toMatchObject({
    stdout: expect.not.stringContaining('freed'),
    stderr: expect.stringContaining(LINE),
  })
  expect(await gc('--enc=json')).toMatchObject({
    stdout: expect.stringContaining('"freed_bytes": 30000000'),
    stderr: '',
  })
})

it('does not count removed blocks as freed while they are on the disk', async () => {
  const { api, host } = await startCluster()
  api.garbage = (await api.repoGc()).map((each) => ({ ...each, more: 2, freedBytes: 0, unusedBytes: 6_000_000 }))
  expect((await runProgram(['-l', host, 'ipfs', 'gc'])).stderr).toMatch(
    /^one: freed 0 B \(2 blocks\), 6\.0 MB of removed blocks are still on the disk\n.*once a quarter/s,
  )
})
