import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { join } from 'node:path'
import { PinKey } from '@cluster/interface'
import { needs } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { sourceOf } from '../src/add/source.ts'

it.each([
  ['folder', import.meta.dirname],
  ['file', import.meta.filename],
])('the same %s on another machine is another source, also under a given name', (_, path) => {
  const hostname = vi.spyOn(os, 'hostname').mockReturnValue('laptop')
  syncBuiltinESMExports()
  onTestFinished(() => {
    hostname.mockRestore()
    syncBuiltinESMExports()
  })
  const earlier = sourceOf(path)
  hostname.mockReturnValue('desktop')
  expect([earlier, sourceOf(path, earlier)]).toEqual([`laptop:${path}`, `desktop:${path}`])
})

const canMount = spawnSync('unshare', ['-rm', 'true']).status === 0

it('a backup tells the peer which disks below it have files', needs('mount namespaces', canMount), () => {
  const home = mkdtempSync(join(os.tmpdir(), 'backup-source-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  const program = `
    import { backUp } from '${join(import.meta.dirname, '../src/add/backup.ts')}'
    import { LiveSources } from '${join(import.meta.dirname, '../src/add/live-sources.ts')}'
    const live = new LiveSources(['srv'], { recursive: true, hidden: true, ignores: () => false, onWarning() {} })
    live.scan()
    const upload = async (_, { metadata }) => void console.log(metadata['${PinKey.savedMounts}'])
    const options = { metadata: { '${PinKey.savedFrom}': 'here:/srv' } }
    await backUp({ host: 'here', paths: ['srv'], live, options, onWarning() {}, upload })`
  const node = [process.execPath, '--conditions=@cluster/source', '--input-type=module', '-e', program]
  const mounts = 'for disk in "srv/my photos" srv/empty; do mkdir -p "$disk"; mount -t tmpfs none "$disk"; done'
  const script = `${mounts}; echo x > "srv/my photos/a"; echo y > srv/notes; exec "$@"`
  const options = { cwd: home, env: { ...process.env, XDG_CACHE_HOME: home }, encoding: 'utf8' } as const
  expect(spawnSync('unshare', ['-rm', 'sh', '-ec', script, 'sh', ...node], options)).toMatchObject({
    stderr: '',
    stdout: 'my%20photos\n',
  })
})
