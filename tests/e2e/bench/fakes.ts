import { FakeKubo } from '@cluster/testkit'
import { cidOf } from '../src/pins.ts'

/**
 * Runs fake Kubos in a separate process, so that their CPU time is not attributed to the load generator.
 * Usage: `fakes.ts COUNT PRELOADED`.
 */
const [, , count, preloaded] = process.argv
const fakes = await Promise.all(Array.from({ length: Number(count) }, () => FakeKubo.start({ everythingExists: true })))
for (let n = 0; n < Number(preloaded); n++) {
  const cid = cidOf(`pin ${n}`)
  for (const { repo } of fakes) repo.pins.set(cid, 'recursive')
}
// Exit if the parent process is killed.
process.once('disconnect', () => process.exit())
process.send?.(fakes.map(({ api }) => api))
process.on('message', () => process.send?.(fakes.map(({ repo }) => repo.pins.size)))
