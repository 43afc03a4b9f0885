import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { editorSchema } from '../../src/config/editor-schema.ts'
import { initFile } from '../../src/config/schema.ts'
import type { Json } from '../../src/config/walk.ts'
import { changed, goldenFile } from './golden-file.ts'

// Pass the schema through JSON, because an editor only sees the serialized form.
const inEditor = z.fromJSONSchema(JSON.parse(JSON.stringify(editorSchema())))
const pathsOf = (file: unknown) => inEditor.safeParse(file).error?.issues.map(({ path }) => path.join('.')) ?? []

describe('the schema for editors', () => {
  it('accepts the output of init, the output of Go, and files that omit sections with defaults', () => {
    expect(pathsOf(initFile())).toEqual([])
    expect(pathsOf(initFile('embedded'))).toEqual([])
    expect(pathsOf(goldenFile())).toEqual([])
    const { cluster, consensus, informer } = goldenFile()
    expect(pathsOf({ $schema: './service.schema.json', cluster, consensus, informer, pin_tracker: {} })).toEqual([])
  })

  const wrong: ReadonlyArray<readonly [string, Json, string]> = [
    ['cluster.secrett', 'x', 'cluster'],
    ['cluster.leave_on_shutdown', 'yes', 'cluster.leave_on_shutdown'],
    ['consensus.raft.heartbeat_timeout', '5 minutes', 'consensus.raft.heartbeat_timeout'],
    ['informer.disk.metric_type', 'free', 'informer.disk.metric_type'],
  ]
  it.each(wrong)('flags %s = %j', (path, value, place) => {
    expect(pathsOf(changed({ [path]: value }))).toEqual([place])
  })
})
