import { randomBytes } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CTL, runCommand } from '@cluster/e2e/command.ts'
import { eventually, Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { GO_SERVICE, GoService, NEEDS_GO_SERVICE } from '../src/go-service.ts'

describe('the real Go service, which has no incremental uploads,', skipFor(await kuboMissing()), () => {
  it('gets all of a large file from ctl, but none whose mode it would drop', NEEDS_GO_SERVICE, async () => {
    await using kubo = await Kubo.start()
    const go = await GoService.create(GO_SERVICE ?? '', { name: 'go', secret: randomBytes(32).toString('hex') })
    try {
      // The fake daemon stores no blocks.
      const config = join(go.folder, 'service.json')
      await writeFile(config, (await readFile(config, 'utf8')).replaceAll(go.ipfs, kubo.api))
      await go.found([go])
      const ctl = (...words: string[]) => runCommand(CTL, ['--host', go.restUrl, ...words])
      await eventually(async () => expect((await ctl('health', 'metrics', 'freespace')).stdout).toContain(go.id))

      const path = join(go.folder, 'large')
      await writeFile(path, Buffer.alloc(3_000_000, 'several blocks'))
      const { code, stdout, stderr } = await ctl('--debug', 'add', '-Q', path)
      expect(code, stdout).toBe(0)
      expect(stdout.trim()).toBe((await kubo.ipfs('add', '-Q', '--only-hash', path)).trim())
      expect(stderr.match(/(?<=POST: http:..[\d.:]+)\/[\w/]+/g)).toEqual(['/blocks/missing', '/add'])

      const refused = await ctl('add', '--preserve-mode', path)
      expect(refused.code).not.toBe(0)
      expect(refused.stdout + refused.stderr).toContain('cannot store modes')
    } finally {
      await go.kill()
    }
  })
})
