import { expect, test } from 'vitest'
import { readConfig } from '../src/config/load.ts'
import { initFile, serviceSchema } from '../src/config/schema.ts'
import { shownValues } from '../src/config/show.ts'
import { displayConfig, fileOf, formatConfig } from '../src/config/write.ts'

const endpoint = { url: 'https://example.org/TOKEN', secret: `whsec_TOKEN${'A'.repeat(38)}=` }
const load = (webhooks: unknown) =>
  readConfig(fileOf(serviceSchema.parse(initFile())), 'service.json', '/cluster', {
    CLUSTER_WEBHOOKS: JSON.stringify(webhooks),
  })

test('endpoints are saved, but never displayed', () => {
  const loaded = load([endpoint])
  expect(JSON.parse(formatConfig(loaded.config)).cluster.webhooks).toEqual([endpoint])
  expect(displayConfig(loaded.config) + JSON.stringify([...shownValues(loaded)])).not.toContain('TOKEN')
  expect(formatConfig(load([]).config)).not.toContain('webhook')
})

test.each([
  [[{ ...endpoint, url: 'ftp://example.org/TOKEN' }], 'must be a URL that starts with http'],
  [[{ ...endpoint, url: 'https://me:50%TOKEN@example.org/' }], 'write it as %25'],
  [[{ ...endpoint, secret: 'TOKEN' }], 'openssl rand'],
  [[{ ...endpoint, events: ['pin'] }], 'expected one of "alert.firing"'],
  [[endpoint, endpoint], 'the same URL twice'],
  [[endpoint.url], 'expected an object'],
])('mistake %# is refused without showing a secret', (webhooks, problem) => {
  expect(() => load(webhooks)).toThrow(problem)
  expect(() => load(webhooks)).not.toThrow('TOKEN')
})
