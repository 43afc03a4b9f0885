import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest'

const SOURCE = join(import.meta.dirname, '../src/lost-output.ts')

function argsOf(line: string): string[] {
  const program = `import { watchOutput } from ${JSON.stringify(SOURCE)}; watchOutput(6); ${line}`
  return ['--input-type=module', '--no-warnings', '-e', program]
}

/** Runs a one-line program with the given stdout and stderr. */
function start(line: string, stdout: number | 'pipe', stderr: number | 'pipe') {
  return spawn(process.execPath, argsOf(line), { stdio: ['ignore', stdout, stderr] })
}

describe('a program whose output cannot be written', () => {
  beforeEach(({ skip }) => skip(process.platform !== 'linux', 'needs Linux'))

  const withFullDisk = async (run: (disk: number) => Promise<void>) => {
    const disk = openSync('/dev/full', 'w')
    await run(disk).finally(() => closeSync(disk))
  }

  it('keeps running if stderr fails', () =>
    withFullDisk(async (disk) => {
      const child = start(`process.stderr.write('log'); setImmediate(() => console.log('alive'))`, 'pipe', disk)
      const [output, [code]] = await Promise.all([child.stdout && text(child.stdout), once(child, 'close')])
      expect([code, output]).toEqual([0, 'alive\n'])
    }))

  it('reports the error and fails if stdout fails', () =>
    withFullDisk(async (disk) => {
      const child = start(`process.stdout.write('result')`, disk, 'pipe')
      const [logged, [code]] = await Promise.all([child.stderr && text(child.stderr), once(child, 'close')])
      expect([code, logged]).toEqual([6, 'error writing output: ENOSPC: no space left on device, write\n'])
    }))

  it('fails if only a part of the last write fits in the file', () => {
    const cwd = mkdtempSync(join(tmpdir(), 'output-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    const command = [process.execPath, ...argsOf(`process.stdout.write('x'.repeat(5000))`)]
    const { status, stderr } = spawnSync('sh', ['-c', 'ulimit -f 1; "$@" > out', 'sh', ...command], { cwd })
    expect([status, String(stderr)]).toEqual([6, 'error writing output: EFBIG: file too large, write\n'])
  })

  it('exits silently when the reader closes the pipe', async () => {
    const child = start(`setInterval(() => process.stdout.write('result'), 1)`, 'pipe', 'pipe')
    child.stdout?.destroy()
    const [logged, [code]] = await Promise.all([child.stderr && text(child.stderr), once(child, 'close')])
    expect([code, logged]).toEqual([141, ''])
  })
})
