import { type ClusterError, type ErrorCode, isClusterError } from '@cluster/interface'
import { errorStatus } from '@cluster/rest-api/serving'

/** S3's error codes and their statuses. Clients retry after 500 and 503, and after `RequestTimeout`. */
const STATUS = {
  AuthorizationHeaderMalformed: 400,
  AuthorizationQueryParametersError: 400,
  BadDigest: 400,
  EntityTooSmall: 400,
  IncompleteBody: 400,
  InvalidArgument: 400,
  InvalidBucketName: 400,
  InvalidDigest: 400,
  InvalidPart: 400,
  InvalidPartOrder: 400,
  InvalidRequest: 400,
  InvalidToken: 400,
  InvalidURI: 400,
  KeyTooLongError: 400,
  MalformedTrailerError: 400,
  MalformedXML: 400,
  MaxMessageLengthExceeded: 400,
  MetadataTooLarge: 400,
  RequestTimeout: 400,
  XAmzContentSHA256Mismatch: 400,
  AccessDenied: 403,
  AccountProblem: 403,
  InvalidAccessKeyId: 403,
  QuotaExceeded: 403,
  RequestTimeTooSkewed: 403,
  SignatureDoesNotMatch: 403,
  NoSuchAnnotation: 404,
  NoSuchBucket: 404,
  NoSuchBucketPolicy: 404,
  NoSuchConfiguration: 404,
  NoSuchCORSConfiguration: 404,
  NoSuchKey: 404,
  NoSuchLifecycleConfiguration: 404,
  NoSuchPublicAccessBlockConfiguration: 404,
  NoSuchTagSet: 404,
  NoSuchUpload: 404,
  NoSuchWebsiteConfiguration: 404,
  ObjectLockConfigurationNotFoundError: 404,
  ReplicationConfigurationNotFoundError: 404,
  ServerSideEncryptionConfigurationNotFoundError: 404,
  BucketNotEmpty: 409,
  MissingContentLength: 411,
  PreconditionFailed: 412,
  InvalidRange: 416,
  InternalError: 500,
  NotImplemented: 501,
  ServiceUnavailable: 503,
  SlowDown: 503,
  InsufficientStorage: 507,
} as const

export type S3Code = keyof typeof STATUS

type Texts = Readonly<Record<string, string>>

/** A refusal in S3's terms. It never leaves this package, other than as a response. */
export class S3Error extends Error {
  override readonly name = 'S3Error'
  readonly code: S3Code
  readonly status: number
  readonly headers: Texts
  /** Further elements of the body. */
  readonly fields: Texts

  constructor(code: S3Code, message: string, { headers = {}, fields = {} }: { headers?: Texts; fields?: Texts } = {}) {
    super(message)
    this.code = code
    this.status = STATUS[code]
    this.headers = headers
    this.fields = fields
  }
}

/** Shows a client's text in a message. */
export const quoted = (text: string): string => JSON.stringify(text.length > 200 ? `${text.slice(0, 200)}…` : text)

export const notImplemented = (what: string, fix = "Remove the client's setting or step that asks for it"): S3Error =>
  new S3Error('NotImplemented', `${what} is not implemented, so the request had no effect. ${fix}`)

const CODES: Partial<Record<ErrorCode, S3Code>> = {
  BUCKET_NOT_FOUND: 'NoSuchBucket',
  BUCKET_NOT_EMPTY: 'BucketNotEmpty',
  OBJECT_NOT_FOUND: 'NoSuchKey',
  UPLOAD_NOT_FOUND: 'NoSuchUpload',
  CONDITION_FAILED: 'PreconditionFailed',
  TOKEN_INVALID: 'InvalidAccessKeyId',
  ACCOUNT_SUSPENDED: 'AccountProblem',
  ACCOUNT_NOT_FOUND: 'AccountProblem',
  BACKUPS_EXPOSED: 'AccessDenied',
  CONTENT_BLOCKED: 'AccessDenied',
  FOLLOWER_MODE: 'AccessDenied',
  QUOTA_EXCEEDED: 'QuotaExceeded',
  PEER_FULL: 'InsufficientStorage',
  IPFS_NO_SPACE: 'InsufficientStorage',
  BAD_REQUEST: 'InvalidArgument',
  PIN_INVALID: 'InvalidRequest',
  RATE_LIMITED: 'SlowDown',
  BUSY: 'SlowDown',
  CANCELLED: 'ServiceUnavailable',
  INTERNAL: 'InternalError',
}

function codeOf(err: ClusterError): S3Code {
  const known = CODES[err.code]
  if (known !== undefined) return known
  const status = errorStatus(err)
  if (status === 501) return 'NotImplemented'
  if (status === 401 || status === 403) return 'AccessDenied'
  // A block or a pin that is unavailable must not pass for a missing object, which a client would believe.
  return status >= 500 || status === 404 ? 'ServiceUnavailable' : 'InvalidRequest'
}

/** Translates any thrown value. The message of an unexpected one is for the log only. */
export function s3ErrorOf(err: unknown): S3Error {
  if (err instanceof S3Error) return err
  if (!isClusterError(err)) return new S3Error('InternalError', "an unexpected error occurred: see the peer's log")
  const waitMs = isClusterError(err, 'RATE_LIMITED') ? err.data.retryAfterMs : undefined
  const message = err.message.includes('. Fix: ') ? err.message : `${err.message}. Fix: ${err.fix}`
  const headers = {
    'x-cluster-error': err.code,
    ...(waitMs !== undefined && { 'retry-after': String(Math.max(1, Math.ceil(waitMs / 1_000))) }),
  }
  return new S3Error(codeOf(err), message, { headers })
}
