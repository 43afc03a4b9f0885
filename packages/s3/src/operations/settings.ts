/** The settings of buckets and objects. None can be changed, so each reads as it does in S3 if it has never been set. */

import type { XmlElement } from '@rgrove/parse-xml'
import { notImplemented, type S3Code, S3Error } from '../errors.ts'
import { REMOVE_ACL } from '../promises.ts'
import { childrenOf, fieldsOf, type XmlFields } from '../xml.ts'
import { type Call, type Handler, type Operation, ownerOf } from './call.ts'

/** A missing bucket or object is reported as such. */
const lookUp = ({ buckets, name, read }: Call): Promise<unknown> =>
  name.key === '' ? buckets.get(name.bucket, read) : buckets.object(name, read)

const constant =
  (root: string, fields: XmlFields | ((call: Call) => XmlFields) = {}): Handler =>
  async (call) => {
    await lookUp(call)
    return { xml: [root, typeof fields === 'function' ? fields(call) : fields] }
  }

const absent =
  (code: S3Code, message: string): Handler =>
  async (call) => {
    await lookUp(call)
    throw new S3Error(code, message)
  }

const acl = constant('AccessControlPolicy', (call) => {
  const type = { '@_xmlns:xsi': 'http://www.w3.org/2001/XMLSchema-instance', '@_xsi:type': 'CanonicalUser' }
  const Grant = { Grantee: { ...type, ...ownerOf(call) }, Permission: 'FULL_CONTROL' }
  return { Owner: ownerOf(call), AccessControlList: { Grant } }
})

/** Whether an element of an ACL names only the account, and gives it only full control. */
function isOwnersOnly(element: XmlElement, account: string): boolean {
  const every = (...names: string[]) => childrenOf(element, names).every((child) => isOwnersOnly(child, account))
  switch (element.name) {
    case 'AccessControlPolicy':
      return every('Owner', 'AccessControlList')
    case 'AccessControlList':
      return every('Grant')
    case 'Grant':
      return every('Grantee', 'Permission')
    case 'Permission':
      return element.text.trim() === 'FULL_CONTROL'
    default:
      return fieldsOf(element, ['ID', 'DisplayName', 'URI', 'EmailAddress']).get('ID') === account
  }
}

/** After a copy, clients such as s3cmd write the ACL that they have read. */
const keepAcl: Handler = async (call) => {
  const policy = await call.payload.xml('AccessControlPolicy')
  if (policy !== undefined && !isOwnersOnly(policy, call.account))
    throw notImplemented("an ACL other than the owner's full control", REMOVE_ACL)
  await lookUp(call)
  return {}
}

const keepAbsent: Handler = async (call) => {
  await lookUp(call)
  return { status: 204 }
}

const read = (name: string, subresource: string, run: Handler): Operation => ({
  name,
  run,
  scopes: ['read'],
  when: subresource.split('&'),
})

/** It changes nothing, but tells whether the bucket or object exists. */
const write = (name: string, subresource: string, run: Handler): Operation => ({
  ...read(name, subresource, run),
  scopes: ['read', 'add'],
})

const versioned = (operation: Operation): Operation => ({
  ...operation,
  query: ['versionId', ...(operation.query ?? [])],
})

/** The settings that a bucket may lack altogether, and the actions that read and delete each. */
const OPTIONAL: readonly (readonly [subresource: string, code: S3Code, get: string, remove?: string])[] = [
  ['cors', 'NoSuchCORSConfiguration', 'GetBucketCors', 'DeleteBucketCors'],
  ['encryption', 'ServerSideEncryptionConfigurationNotFoundError', 'GetBucketEncryption', 'DeleteBucketEncryption'],
  ['lifecycle', 'NoSuchLifecycleConfiguration', 'GetBucketLifecycleConfiguration', 'DeleteBucketLifecycle'],
  ['object-lock', 'ObjectLockConfigurationNotFoundError', 'GetObjectLockConfiguration'],
  ['policy', 'NoSuchBucketPolicy', 'GetBucketPolicy', 'DeleteBucketPolicy'],
  ['publicAccessBlock', 'NoSuchPublicAccessBlockConfiguration', 'GetPublicAccessBlock', 'DeletePublicAccessBlock'],
  ['replication', 'ReplicationConfigurationNotFoundError', 'GetBucketReplication', 'DeleteBucketReplication'],
  ['tagging', 'NoSuchTagSet', 'GetBucketTagging', 'DeleteBucketTagging'],
  ['website', 'NoSuchWebsiteConfiguration', 'GetBucketWebsite', 'DeleteBucketWebsite'],
]

/** The settings of which a bucket has a list, with an ID for each. */
const LISTS = [
  ['analytics', 'Analytics', 'ListBucketAnalyticsConfigurationResult'],
  ['intelligent-tiering', 'IntelligentTiering', 'ListBucketIntelligentTieringConfigurationsOutput'],
  ['inventory', 'Inventory', 'ListInventoryConfigurationsResult'],
  ['metrics', 'Metrics', 'ListMetricsConfigurationsResult'],
] as const

const lacks = (subresource: string): string => `the bucket has no ${subresource} configuration`

export const bucketReads: readonly Operation[] = [
  read('GetBucketAbac', 'abac', constant('AbacStatus', { Status: 'Disabled' })),
  read('GetBucketAccelerateConfiguration', 'accelerate', constant('AccelerateConfiguration')),
  read('GetBucketAcl', 'acl', acl),
  read(
    'GetBucketDefaultStorageClass',
    'default-storage-class',
    constant('DefaultStorageClassConfiguration', { DefaultStorageClass: 'STANDARD' }),
  ),
  read('GetBucketLogging', 'logging', constant('BucketLoggingStatus')),
  read('GetBucketNotificationConfiguration', 'notification', constant('NotificationConfiguration')),
  read(
    'GetBucketOwnershipControls',
    'ownershipControls',
    constant('OwnershipControls', { Rule: { ObjectOwnership: 'BucketOwnerEnforced' } }),
  ),
  read('GetBucketPolicyStatus', 'policyStatus', constant('PolicyStatus', { IsPublic: false })),
  read('GetBucketRequestPayment', 'requestPayment', constant('RequestPaymentConfiguration', { Payer: 'BucketOwner' })),
  read('GetBucketVersioning', 'versioning', constant('VersioningConfiguration')),
  ...OPTIONAL.map(([subresource, code, name]) => read(name, subresource, absent(code, lacks(subresource)))),
  ...LISTS.flatMap(([subresource, kind, root]) => [
    read(`GetBucket${kind}Configuration`, `${subresource}&id`, absent('NoSuchConfiguration', lacks(subresource))),
    {
      ...read(`ListBucket${kind}Configurations`, subresource, constant(root, { IsTruncated: false })),
      query: ['continuation-token'],
    },
  ]),
]

export const bucketDeletions: readonly Operation[] = [
  ...OPTIONAL.flatMap(([subresource, , , name]) => (name === undefined ? [] : write(name, subresource, keepAbsent))),
  ...LISTS.map(([subresource, kind]) => write(`DeleteBucket${kind}Configuration`, `${subresource}&id`, keepAbsent)),
]

// Clients recognize these words of S3.
const unlocked = absent('InvalidRequest', 'Bucket is missing Object Lock Configuration')
const annotations = constant('ListObjectAnnotationsOutput', ({ name }) => ({
  Annotations: '',
  Bucket: name.bucket,
  Key: name.key,
  AnnotationCount: 0,
}))

export const objectReads: readonly Operation[] = [
  read('GetObjectAcl', 'acl', acl),
  read('GetObjectAnnotation', 'annotation&annotationName', absent('NoSuchAnnotation', 'the object has no annotations')),
  {
    ...read('ListObjectAnnotations', 'annotation', annotations),
    query: ['annotation-prefix', 'max-annotation-results', 'continuation-token'],
  },
  read('GetObjectLegalHold', 'legal-hold', unlocked),
  read('GetObjectRetention', 'retention', unlocked),
  read('GetObjectTagging', 'tagging', constant('Tagging', { TagSet: '' })),
].map(versioned)

export const putBucketAcl = write('PutBucketAcl', 'acl', keepAcl)
export const putObjectAcl = versioned(write('PutObjectAcl', 'acl', keepAcl))
export const deleteObjectTagging = versioned(write('DeleteObjectTagging', 'tagging', keepAbsent))
