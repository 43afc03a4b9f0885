import { spawn } from 'node:child_process'
import { on, once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ROOT } from './commands.ts'

/**
 * Starts Vitest on a test that starts two daemons, and then hangs for `timeoutMs`. One daemon has lost its parent and
 * left its process group, and the other has an empty environment. Each holds a connection until it dies.
 */
async function hangingTest(config: object, timeoutMs: number) {
  const root = await mkdtemp(join(tmpdir(), 'strays-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo // a listening TCP server has an AddressInfo
  const files = {
    'vitest.config.mjs': `export default ${JSON.stringify({ test: { globals: true, hookTimeout: 0, ...config } })}`,
    'daemon.cjs': `require('node:net').connect(${port}, '127.0.0.1', () => console.log('connected'))`,
    'a.test.js': `
      import { spawn } from 'node:child_process'
      import { once } from 'node:events'
      const start = (line) => once(spawn('sh', ['-c', line, process.execPath], { detached: true }).stdout, 'data')
      beforeAll(() => Promise.all([start('"$0" daemon.cjs &'), start('env -i "$0" daemon.cjs; true')]))
      it('hangs', () => new Promise(() => {}), ${timeoutMs})`,
  }
  for (const [name, text] of Object.entries(files)) await writeFile(join(root, name), text)
  const vitest = spawn(join(ROOT, 'node_modules/.bin/vitest'), ['run'], { cwd: root, stdio: 'ignore' })
  const exited = once(vitest, 'exit')
  const daemons: Socket[] = []
  // Hooks run in reverse order, so Vitest has stopped writing to its directory by the time that it is removed.
  onTestFinished(async () => {
    vitest.kill()
    await exited
    for (const socket of daemons) socket.destroy()
  })
  for await (const [socket] of on(server, 'connection')) if (daemons.push(socket.resume()) === 2) break
  server.close()
  return { vitest, running: () => daemons.filter(({ closed }) => !closed).length }
}

it('a test that times out leaves no process behind', async () => {
  const { running } = await hangingTest({ setupFiles: [join(import.meta.dirname, 'reap-file.ts')] }, 1)
  await expect.poll(running).toBe(0)
})

it('a test run that is killed leaves no process behind', async () => {
  const { vitest, running } = await hangingTest({ globalSetup: [join(import.meta.dirname, 'reaper.ts')] }, 120_000)
  expect(running()).toBe(2)
  vitest.kill('SIGKILL')
  await expect.poll(running).toBe(0)
})
