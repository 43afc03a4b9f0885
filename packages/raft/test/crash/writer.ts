/*
 * The process that crash.slow.test.ts kills. It runs random operations on a real directory, starting from a given
 * model, and prints when each one starts and finishes, so that the parent knows what must be durable.
 */
import { writeSync } from 'node:fs'
import { silentLogger } from '@cluster/runtime'
import { SeededRandom } from '@cluster/testkit'
import { FileStorage } from '../../src/storage/file-storage.ts'
import { after, draw, type Model, matching, modelFromJson } from '../storage/model.ts'

const [folder = '', seed = '', segmentBytes = '', json = ''] = process.argv.slice(2)
const storage = new FileStorage({ folder, nodeId: 'a', segmentBytes: Number(segmentBytes), logger: silentLogger })
const random = new SeededRandom(Number(seed))
let model: Model = matching([modelFromJson(json)], await storage.open(), `seed ${seed}`)
writeSync(1, 'open\n')
for (;;) {
  const operation = draw(random, model)
  await operation.run(storage)
  model = after(model, operation)
  writeSync(1, `${operation.name}\n`)
}
