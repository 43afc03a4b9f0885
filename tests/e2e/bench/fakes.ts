import { FakeKubo } from '@cluster/testkit'
import { cidOf } from '../src/pins.ts'

/** Fake Kubos in a process of their own: their CPU time is not that of the load. `fakes.ts COUNT PRELOADED`. */
const [, , count, preloaded] = process.argv
const fakes = await Promise.all(Array.from({ length: Number(count) }, () => FakeKubo.start({ everythingExists: true })))
for (let n = 0; n < Number(preloaded); n++) {
  // A flat copy. V8 keeps a string that was built character by character as a tree of nearly 2 kB.
  const cid = Buffer.from(cidOf(`pin ${n}`)).toString()
  for (const { repo } of fakes) repo.pins.set(cid, 'recursive')
}
// Whoever started them may have been killed.
process.once('disconnect', () => process.exit())
process.send?.(fakes.map(({ api }) => api))
process.on('message', () => process.send?.(fakes.map(({ repo }) => repo.pins.size)))
