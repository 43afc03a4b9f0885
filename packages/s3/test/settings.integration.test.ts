import { S3 } from '@aws-sdk/client-s3'
import { expect, it, onTestFinished } from 'vitest'
import { credentials, startEndpoint } from './support.ts'

const bucket = { Bucket: 'photos' }
const object = { ...bucket, Key: 'a' }
const Owner = { ID: 'alice', DisplayName: 'alice' }
const Grants = [{ Grantee: { Type: 'CanonicalUser', ...Owner }, Permission: 'FULL_CONTROL' } as const]

async function start() {
  const { url, send } = await startEndpoint()
  const s3 = new S3({ endpoint: url, region: 'mars-1', credentials, maxAttempts: 1 })
  onTestFinished(() => s3.destroy())
  await s3.putObject({ ...object, Body: 'content' })
  return { s3, content: async () => (await send('GET', '/photos/a')).text }
}

const outcomes = (calls: Promise<{ $metadata: object }>[]) =>
  Promise.all(
    calls.map((call) =>
      call.then(
        ({ $metadata, ...result }) => result,
        (err) => `${err.$metadata.httpStatusCode} ${err.name}`,
      ),
    ),
  )

it('the owner alone has full control, and may say so again', async () => {
  const { s3, content } = await start()
  const acl = { Owner, Grants }
  expect(await outcomes([s3.getBucketAcl(bucket), s3.getObjectAcl(object)])).toEqual([acl, acl])
  await s3.putBucketAcl({ ...bucket, ACL: 'private' })
  await s3.putObjectAcl({ ...object, AccessControlPolicy: acl })
  expect(await content()).toBe('content')
})

it('an ACL that grants anything else is refused', async () => {
  const { s3 } = await start()
  const others = [
    { Grantee: { Type: 'Group', URI: 'http://acs.amazonaws.com/groups/global/AllUsers' }, Permission: 'READ' },
    { Grantee: { Type: 'CanonicalUser', ID: 'bob' }, Permission: 'FULL_CONTROL' },
    { Grantee: { Type: 'CanonicalUser', ID: 'alice' }, Permission: 'READ' },
  ] as const
  const calls = [
    s3.putBucketAcl({ ...bucket, ACL: 'public-read' }),
    s3.putBucketAcl({ ...bucket, AccessControlPolicy: { Owner: { ID: 'bob' }, Grants } }),
    ...others.map((other) =>
      s3.putObjectAcl({ ...object, AccessControlPolicy: { Owner, Grants: [...Grants, other] } }),
    ),
  ]
  expect(await outcomes(calls)).toEqual(calls.map(() => '501 NotImplemented'))
})

it('a setting that is absent reads as it does in S3', async () => {
  const { s3 } = await start()
  const table = [
    [s3.getBucketPolicy(bucket), '404 NoSuchBucketPolicy'],
    [s3.getBucketCors(bucket), '404 NoSuchCORSConfiguration'],
    [s3.getBucketLifecycleConfiguration(bucket), '404 NoSuchLifecycleConfiguration'],
    [s3.getBucketEncryption(bucket), '404 ServerSideEncryptionConfigurationNotFoundError'],
    [s3.getBucketReplication(bucket), '404 ReplicationConfigurationNotFoundError'],
    [s3.getBucketTagging(bucket), '404 NoSuchTagSet'],
    [s3.getBucketWebsite(bucket), '404 NoSuchWebsiteConfiguration'],
    [s3.getObjectLockConfiguration(bucket), '404 ObjectLockConfigurationNotFoundError'],
    [s3.getPublicAccessBlock(bucket), '404 NoSuchPublicAccessBlockConfiguration'],
    [s3.getBucketMetricsConfiguration({ ...bucket, Id: 'a' }), '404 NoSuchConfiguration'],
    [s3.listBucketInventoryConfigurations(bucket), { IsTruncated: false }],
    [s3.getBucketVersioning(bucket), {}],
    [s3.getBucketLogging(bucket), {}],
    [s3.getBucketNotificationConfiguration(bucket), {}],
    [s3.getBucketAccelerateConfiguration(bucket), {}],
    [s3.getBucketAbac(bucket), { AbacStatus: { Status: 'Disabled' } }],
    [s3.getBucketPolicyStatus(bucket), { PolicyStatus: { IsPublic: false } }],
    [s3.getBucketRequestPayment(bucket), { Payer: 'BucketOwner' }],
    [
      s3.getBucketOwnershipControls(bucket),
      { OwnershipControls: { Rules: [{ ObjectOwnership: 'BucketOwnerEnforced' }] } },
    ],
    [s3.getObjectTagging(object), { TagSet: [] }],
    [s3.listObjectAnnotations(object), { ...object, Annotations: [], AnnotationCount: 0 }],
    [s3.getObjectAnnotation({ ...object, AnnotationName: 'a' }), '404 NoSuchAnnotation'],
    [s3.getObjectRetention(object), '400 InvalidRequest'],
    [s3.getObjectLegalHold(object), '400 InvalidRequest'],
  ] as const
  expect(await outcomes(table.map(([call]) => call))).toEqual(table.map(([, expected]) => expected))
})

it('deleting a setting succeeds, and deletes nothing else', async () => {
  const { s3, content } = await start()
  const calls = [s3.deleteBucketPolicy(bucket), s3.deleteBucketLifecycle(bucket), s3.deleteObjectTagging(object)]
  expect(await outcomes(calls)).toEqual([{}, {}, {}])
  expect(await content()).toBe('content')
})

it('what does not exist has no settings', async () => {
  const { s3 } = await start()
  const [noBucket, noObject] = [{ Bucket: 'missing' }, { ...bucket, Key: 'missing' }]
  const ofBucket = [s3.getBucketPolicy(noBucket), s3.getBucketAcl(noBucket), s3.deleteBucketCors(noBucket)]
  expect(await outcomes(ofBucket)).toEqual(ofBucket.map(() => '404 NoSuchBucket'))
  const ofObject = [s3.getObjectAcl(noObject), s3.putObjectAcl({ ...noObject, ACL: 'private' })]
  expect(await outcomes(ofObject)).toEqual(ofObject.map(() => '404 NoSuchKey'))
})
