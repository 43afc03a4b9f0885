import { integerIn } from '../request.ts'
import { fieldsOf } from '../xml.ts'
import { type Handler, ownerOf, xmlTime } from './call.ts'

const BUCKETS_PAGE_MAX = 10_000

export const list: Handler = async (call) => {
  const { buckets, query, read } = call
  const prefix = query.get('prefix')
  const after = query.get('continuation-token') ?? ''
  const limit = integerIn(query, 'max-buckets', 1, BUCKETS_PAGE_MAX)
  const all = (await buckets.list(read)).filter(({ name }) => name.startsWith(prefix ?? '') && name > after)
  const page = all.slice(0, limit)
  const fields = {
    Owner: ownerOf(call),
    Buckets: { Bucket: page.map(({ name, createdAt }) => ({ Name: name, CreationDate: xmlTime(createdAt) })) },
    Prefix: prefix,
    ContinuationToken: page.length < all.length ? page.at(-1)?.name : undefined,
  }
  return { xml: ['ListAllMyBucketsResult', fields] }
}

export const create: Handler = async ({ buckets, name, payload, write }) => {
  const configuration = await payload.xml('CreateBucketConfiguration')
  // A bucket is in whichever region a client asks for.
  if (configuration !== undefined) fieldsOf(configuration, ['LocationConstraint'])
  await buckets.create(name.bucket, write)
  return { headers: { location: `/${name.bucket}` } }
}

export const remove: Handler = async ({ buckets, name, write }) => {
  await buckets.remove(name.bucket, write)
  return { status: 204 }
}

export const head: Handler = async ({ buckets, name, read, signature }) => {
  await buckets.get(name.bucket, read)
  return { headers: { 'x-amz-bucket-region': signature.region } }
}

export const location: Handler = async ({ buckets, name, read, signature: { region } }) => {
  await buckets.get(name.bucket, read)
  return { xml: ['LocationConstraint', { '#text': region === 'us-east-1' ? '' : region }] }
}
