import { FakeKubo } from '@cluster/testkit'
import { cidOf } from '../src/pins.ts'

/**
 * Runs fake Kubos in a separate process, so that their CPU time is not counted as the load generator's. Usage:
 * `fakes.ts COUNT PRELOADED`.
 */
const [, , count, preloaded] = process.argv
const fakes = await Promise.all(Array.from({ length: Number(count) }, () => FakeKubo.start({ everythingExists: true })))
for (let n = 0; n < Number(preloaded); n++) {
  // Flatten the string: V8 stores one that was built character by character as a rope of nearly 2 kB.
  const cid = Buffer.from(cidOf(`pin ${n}`)).toString()
  for (const { repo } of fakes) repo.pins.set(cid, 'recursive')
}
// Exit if the parent process is killed.
process.once('disconnect', () => process.exit())
process.send?.(fakes.map(({ api }) => api))
process.on('message', () => process.send?.(fakes.map(({ repo }) => repo.pins.size)))
