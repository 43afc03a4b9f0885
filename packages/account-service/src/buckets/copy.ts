/** Copies of objects (docs/internals/s3.md#copies). The caller has checked the scopes, and holds the source. */

import { meetsCondition } from '@cluster/accounts'
import {
  type Body,
  type ChangeOptions,
  ClusterError,
  isClusterError,
  type ObjectName,
  type StoredObject,
} from '@cluster/interface'
import type { RunningBytes } from '../view/upload-limit.ts'
import { readContent, storeBody, storeJoined } from './content.ts'
import type { Condition, Entries, Stored } from './entries.ts'
import { dagOf } from './multipart.ts'
import { assertPresent } from './presence.ts'
import { publicObject } from './shapes.ts'

interface Copy {
  readonly source: StoredObject
  readonly target: ObjectName & Pick<StoredObject, 'headers' | 'checksum'>
  readonly condition: Condition
}

const isSameName = (a: ObjectName, b: ObjectName): boolean => a.bucket === b.bucket && a.key === b.key

/** Copies the version `source`, even if its key has another by now, or none. */
export async function copyObject(
  entries: Entries,
  running: RunningBytes,
  { source, target, condition }: Copy,
  options: ChangeOptions,
): Promise<StoredObject> {
  const { deps } = entries
  const { cid, size, etag, parts } = source
  const from = { bucket: source.bucket, key: source.key }
  const object = { ...target, size, etag, parts }
  const commitIf = (condition: Condition) => async (stored: Stored) =>
    publicObject(
      await entries.commit(stored, { kind: 'object', ...object, modifiedAt: entries.now() }, condition, options),
    )
  try {
    const content = await entries.precheck(() => {
      entries.assertWritable(target, condition)
      const stored = entries.object(from)
      if (stored?.cid !== cid) throw new ClusterError('OBJECT_NOT_FOUND', from)
      return dagOf(stored)
    }, options)
    return await storeJoined(entries, [content], commitIf({ ...condition, source: from }), options)
  } catch (err) {
    // Only after these refusals is it certain that nothing has been written.
    const isRefusal = isClusterError(err, 'OBJECT_NOT_FOUND') || isClusterError(err, 'CONDITION_FAILED')
    if (!isRefusal || !isSameName(err.data, from)) throw err
  }

  if (isSameName(target, from)) {
    if (!condition.mayOverwrite || !meetsCondition(condition, etag)) throw new ClusterError('CONDITION_FAILED', from)
    // It must not revert the write that has come in between, so it counts as done just before that one.
    return { ...object, cid, modifiedAt: entries.now() }
  }
  // A join relies on the source's pin. An upload has leases of its own.
  await assertPresent(deps, cid, options)
  const body: Body = { chunks: readContent(deps, cid, undefined, options), size, digests: () => object }
  const occupant = () => entries.object(target)
  return storeBody(entries, running, { body, occupant, commit: commitIf(condition) }, options)
}
