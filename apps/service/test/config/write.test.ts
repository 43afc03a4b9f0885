import { describe, expect, it } from 'vitest'
import { serviceSchema } from '../../src/config/schema.ts'
import { displayConfig, formatConfig } from '../../src/config/write.ts'
import { changed, goldenFile, goldenRun, goldenText } from './golden-file.ts'

const parse = (file: ReturnType<typeof goldenFile>) => serviceSchema.parse(file)

describe('a written service.json', () => {
  it('matches that of Go byte for byte', () => {
    expect(formatConfig(parse(goldenFile()))).toBe(goldenText('service.json'))
  })

  it('includes hidden keys with non-default values, writes single-item lists as strings, and sorts maps', () => {
    const text = goldenRun('svc-init-env').files_after?.['/mnt/conf/service.json'] ?? ''
    expect(formatConfig(parse(JSON.parse(text)))).toBe(text)
  })

  it('escapes what Go escapes', () => {
    const text = formatConfig(parse(changed({ 'cluster.peername': '<a&b>\u2028' })))
    expect(text).toContain('"peername": "\\u003ca\\u0026b\\u003e\\u2028"')
  })

  it('omits absent sections', () => {
    const text = formatConfig(parse(changed({ api: {}, 'informer.tags': undefined })))
    expect(JSON.parse(text)).not.toHaveProperty('api')
    expect(Object.keys(JSON.parse(text).informer)).toEqual(['disk', 'pinqueue'])
  })
})

it('the display form contains no secrets', () => {
  const file = changed({ 'api.restapi.basic_auth_credentials': { alice: 'hunter2' } })
  const text = displayConfig(parse(file))
  expect(text).not.toContain('hunter2')
  expect(text).not.toContain(String((goldenFile().cluster as { secret: string }).secret))
  expect(text).toContain('"secret": "XXX_hidden_XXX"')
  expect(text).toContain('"follower_mode": false')
})
