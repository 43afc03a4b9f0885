import { PAGE_MAX } from '@cluster/interface'
import type { XmlElement } from '@rgrove/parse-xml'
import { checksumHeaders, requestedAlgorithm } from '../checksums.ts'
import { bareEtag, conditionOf, quotedEtag } from '../conditions.ts'
import { s3ErrorOf } from '../errors.ts'
import { CID_HEADER, headersToStore } from '../object-headers.ts'
import { checkKey, checkVersion } from '../request.ts'
import { childrenOf, fieldsOf, malformedXml } from '../xml.ts'
import type { Handler } from './call.ts'

export const put: Handler = async ({ buckets, name, headers, payload, write }) => {
  const options = { headers: headersToStore(headers), ...conditionOf(headers), ...write }
  const { etag, cid, checksum } = await buckets.put(name, payload.content(requestedAlgorithm(headers)), options)
  return { headers: { etag: quotedEtag(etag), [CID_HEADER]: cid, ...checksumHeaders(checksum) } }
}

export const remove: Handler = async ({ buckets, name: { bucket, key }, headers, write }) => {
  const [failure] = await buckets.delete(bucket, [{ key, ifMatch: conditionOf(headers).ifMatch }], write)
  if (failure !== undefined) throw failure
  return { status: 204 }
}

function deletionOf(element: XmlElement) {
  const fields = fieldsOf(element, ['Key', 'VersionId', 'ETag'])
  const key = fields.get('Key')
  if (!key) throw malformedXml('an <Object> has no <Key>')
  checkKey(key)
  const versionId = fields.get('VersionId') || undefined
  checkVersion(versionId)
  const etag = fields.get('ETag')
  return { key, versionId, ifMatch: etag === undefined ? undefined : [bareEtag(etag)] }
}

export const removeMany: Handler = async ({ buckets, name, payload, write }) => {
  const root = await payload.xml('Delete')
  const children = root === undefined ? [] : childrenOf(root, ['Object', 'Quiet'])
  const isQuiet = children.some((child) => child.name === 'Quiet' && child.text.trim() === 'true')
  const elements = children.filter((child) => child.name === 'Object')
  if (elements.length === 0 || elements.length > PAGE_MAX)
    throw malformedXml(`it has ${elements.length} objects, but must have from 1 to ${PAGE_MAX}`)
  const deletions = elements.map(deletionOf)
  const keys = deletions.map(({ key, ifMatch }) => ({ key, ifMatch }))
  const failures = await buckets.delete(name.bucket, keys, write)
  const results = deletions.map(({ key, versionId }, index) => {
    const error = failures[index] && s3ErrorOf(failures[index])
    return { Key: key, VersionId: versionId, Code: error?.code, Message: error?.message }
  })
  const fields = {
    Deleted: isQuiet ? [] : results.filter(({ Code }) => Code === undefined),
    Error: results.filter(({ Code }) => Code !== undefined),
  }
  return { xml: ['DeleteResult', fields] }
}
