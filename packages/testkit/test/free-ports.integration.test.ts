import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { expect, it, onTestFinished } from 'vitest'
import { freePort, freePorts } from '../src/free-ports.ts'

/** Returns the ports allocated by another process, which runs until the test ends. */
async function portsOfAnotherProcess(count: number): Promise<number[]> {
  const script = `
    const { freePorts } = await import(${JSON.stringify(new URL('../src/free-ports.ts', import.meta.url))})
    Math.random = () => 0
    console.log(JSON.stringify(await freePorts(${count})))
    process.stdin.resume()`
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: ['pipe', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill())
  const [line] = await once(createInterface(child.stdout), 'line')
  return JSON.parse(line)
}

it('never returns a port twice, even to processes that search the same range concurrently', async () => {
  const callers = [portsOfAnotherProcess, portsOfAnotherProcess, freePorts, freePorts]
  const ports = await Promise.all(callers.map((portsOf) => portsOf(100)))
  expect(new Set(ports.flat()).size).toBe(400)
})

it('skips a port that something else listens on', async () => {
  let taken = (await freePort()) + 1
  // Skip the first port of a block of 64, which `freePort` uses as the block's lock and never hands out.
  if (taken % 64 === 0) taken = (await freePort()) + 1
  const server = createServer().listen(taken, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  expect(await freePort()).not.toBe(taken)
})
