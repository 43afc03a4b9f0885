import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { silentLogger } from '@cluster/runtime'
import { SeededRandom } from '@cluster/testkit'
import { build } from 'esbuild'
import { expect, test } from 'vitest'
import { FileStorage } from '../../src/storage/file-storage.ts'
import { after, draw, EMPTY, type Model, matching, modelToJson, prefixes } from '../storage/model.ts'
import { temporaryFolder } from '../storage/temporary-folder.ts'

const KILLS = 100
const OPERATIONS = ['compact', 'install', 'install during a snapshot', 'snapshot', 'write', 'write during a snapshot']

/**
 * Bundles the child process (writer.ts) into one file, which starts much faster. Process startup dominates this test's
 * run time.
 */
async function bundleWriter(folder: string): Promise<string> {
  const outfile = join(folder, 'writer.mjs')
  const entry = fileURLToPath(new URL('./writer.ts', import.meta.url))
  const conditions = ['@cluster/source']
  await build({
    entryPoints: [entry],
    outfile,
    conditions,
    bundle: true,
    platform: 'node',
    format: 'esm',
    logLevel: 'error',
  })
  return outfile
}

/**
 * Kills the child `delayMs` after it has finished a number of operations, and returns the names of all that it finished.
 * With only a delay, a slow disk would leave time for too few of them.
 */
async function runAndKill(
  writer: string,
  args: readonly string[],
  { operations, delayMs }: { readonly operations: number; readonly delayMs: number },
): Promise<readonly string[]> {
  const child: ChildProcess = spawn(process.execPath, [writer, ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let printed = ''
  let errorOutput = ''
  const finished = () => printed.split('\n').slice(1, -1)
  const closed = once(child, 'close')
  const due = Promise.withResolvers<void>()
  void due.promise.then(() => setTimeout(() => child.kill('SIGKILL'), delayMs))
  child.stderr?.on('data', (chunk) => {
    errorOutput += chunk
  })
  child.stdout?.on('data', (chunk) => {
    printed += chunk
    if (finished().length >= operations) due.resolve()
  })
  const [, signal] = await closed
  if (signal !== 'SIGKILL') throw new Error(`the writer exited unexpectedly: ${errorOutput}`)
  return finished()
}

/** The states that the storage may be in after the child process has reported the steps in `done`. */
function replay(model: Model, seed: number, done: readonly string[]): readonly Model[] {
  const random = new SeededRandom(seed)
  let state = model
  for (const name of done) {
    const operation = draw(random, state)
    expect(operation.name).toBe(name)
    state = after(state, operation)
  }
  return prefixes(state, draw(random, state))
}

test(`loses no acknowledged write in ${KILLS} kills`, async () => {
  const writer = await bundleWriter(await temporaryFolder())
  const folder = await temporaryFolder()
  const random = new SeededRandom(20_26)
  const seen = new Map<string, number>()
  let model = EMPTY
  for (let kill = 1; kill <= KILLS; kill++) {
    const seed = random.int(0, 2 ** 31)
    const segmentBytes = random.pick([2_000, 20_000, 200_000])
    const args = [folder, String(seed), String(segmentBytes), modelToJson(model)]
    const done = await runAndKill(writer, args, { operations: random.int(0, 6), delayMs: random.int(0, 40) })
    for (const name of done) seen.set(name, (seen.get(name) ?? 0) + 1)
    const possible = replay(model, seed, done)
    const storage = new FileStorage({ folder, nodeId: 'a', segmentBytes, logger: silentLogger })
    model = matching(possible, await storage.open(), `kill ${kill}, seed ${seed}`)
    await storage.close()
  }
  expect([...seen.keys()].sort()).toEqual(OPERATIONS)
})
