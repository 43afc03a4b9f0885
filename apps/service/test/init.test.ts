import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { MemoryLogger } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { initialise } from '../src/init/initialise.ts'
import { goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

function init(folder: string, force = false, customSecret = false): Promise<string> {
  const logged: string[] = []
  const input = new PassThrough()
  input.end()
  return initialise({
    session: { folder, force, logger: new MemoryLogger(), env: {} },
    source: undefined,
    consensus: 'raft',
    datastore: 'pebble',
    ipfs: 'kubo',
    customSecret,
    peers: undefined,
    seed: { seed: undefined, index: undefined, expect: undefined },
    randomPorts: false,
    say: (text) => logged.push(text),
    input,
    output: { write: () => true },
  }).then(() => logged.join('\n'))
}

it('init keeps the identity from a legacy service.json', async () => {
  const { id, private_key } = JSON.parse(goldenText('identity.json'))
  const folder = temporaryFolder()
  writeFileSync(join(folder, 'service.json'), JSON.stringify({ cluster: { id, private_key } }))
  mkdirSync(join(folder, 'raft'))
  await init(folder, true)
  expect(readFileSync(join(folder, 'identity.json'), 'utf8')).toBe(goldenText('identity.json'))
})

it('init writes nothing if the secret prompt is left empty', async () => {
  const folder = join(temporaryFolder(), 'conf')
  await expect(init(folder, false, true)).rejects.toThrow('error parsing user-provided secret: the secret is empty')
  expect(existsSync(folder)).toBe(false)
})

it('of several concurrent inits, one writes the files and the others report why they did not', async () => {
  const folder = join(temporaryFolder(), 'conf')
  const results = await Promise.allSettled(Array.from({ length: 5 }, () => init(folder, true)))
  const [winner, ...more] = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  expect(more).toEqual([])
  expect(winner).toContain(JSON.parse(readFileSync(join(folder, 'identity.json'), 'utf8')).id)
  for (const result of results) {
    if (result.status === 'rejected') expect(result.reason).toMatchObject({ cause: { code: 'LOCKED' } })
  }
})
