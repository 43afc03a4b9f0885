/**
 * The headers by which a client asks for protection or behaviour that the cluster lacks. A success would be a false
 * promise, so they are refused. Like S3, the endpoint ignores every other header that it does not know.
 */

import { CHECKSUM_ALGORITHMS } from '@cluster/interface'
import { CHOOSE_CHECKSUM } from './checksums.ts'
import { notImplemented, quoted } from './errors.ts'
import type { S3Request } from './request.ts'

interface Lack {
  readonly what: string
  readonly name: RegExp
  /** The values that ask for it. Default: all but the empty one. */
  readonly value?: RegExp
  /** Set if a read is still right without it. */
  readonly isOnlyForWrites?: true
  readonly fix: string
}

export const REMOVE_ACL =
  "All buckets are private, so remove the client's setting for ACLs, such as --acl or --grants in the AWS CLI, `acl` in rclone, or `default_acl` in django-storages. To share an object, presign a URL"

const LACKS: readonly Lack[] = [
  {
    what: 'server-side encryption',
    name: /^x-amz-(copy-source-)?server-side-encryption(?!-bucket-key-enabled$)/,
    fix: 'Encrypt on the client, and remove its setting, such as --sse in the AWS CLI, `server_side_encryption` in rclone, or `encrypt` in OpenTofu and Terraform',
  },
  {
    what: 'a lock',
    name: /^x-amz-(bucket-)?object-lock-/,
    value: /^(?!(off|false)$)/i,
    fix: "Remove the client's setting for object lock, retention or legal hold, such as --with-lock in mc",
  },
  {
    what: 'a grant',
    name: /^x-amz-(acl$|grant-)/,
    value: /^(?!(private|bucket-owner-full-control|bucket-owner-read)$)/i,
    fix: REMOVE_ACL,
  },
  {
    what: 'tagging',
    name: /^x-amz-tagging$/,
    fix: "Use metadata, and remove the client's setting for tags, such as --tagging in the AWS CLI, or --tags in mc",
  },
  {
    what: 'a redirect',
    name: /^x-amz-website-redirect-location$/,
    fix: "Remove the client's setting, such as --website-redirect in the AWS CLI",
  },
  {
    // Filebase's clients would publish the CID that they get back, which is that of the archive as a file.
    what: 'the import of a CAR',
    name: /^x-amz-meta-import$/,
    value: /^car$/i,
    fix: 'Import it with `ipfs-cluster-ctl add --format car`, or remove the metadata `import` to store it as a file',
  },
  {
    what: 'the extraction of an archive',
    name: /^x-amz-meta-snowball-auto-extract$/,
    value: /^true$/i,
    fix: 'Upload its files one by one, or remove the metadata `snowball-auto-extract` to store it as a file',
  },
  {
    what: 'this checksum',
    name: new RegExp(`^x-amz-checksum-(?!(algorithm|mode|type|${CHECKSUM_ALGORITHMS.join('|')})$)`, 'i'),
    isOnlyForWrites: true,
    fix: CHOOSE_CHECKSUM,
  },
  {
    what: 'a partial write',
    name: /^(content-range|x-amz-write-offset-bytes|x-amz-copy-source-range)$/,
    isOnlyForWrites: true,
    fix: 'Write the whole object, or use a multipart upload',
  },
  {
    what: 'this condition',
    name: /^(x-amz-(?!meta-)(.*-)?)?if-/,
    isOnlyForWrites: true,
    fix: 'Remove it. A put, a copy and a completion take If-Match and If-None-Match, and a deletion takes If-Match',
  },
]

/** `honoured` has the headers of this kind that the operation implements. */
export function checkPromises(
  { isRead, headers }: S3Request,
  operation: string,
  honoured: readonly string[] = [],
): void {
  for (const [name, value] of headers) {
    if (value === '' || honoured.includes(name)) continue
    const lack = LACKS.find((each) => each.name.test(name) && (each.value?.test(value) ?? true))
    if (lack === undefined || (isRead && lack.isOnlyForWrites)) continue
    // The value is shown only if it decides, since it may be a key.
    const header = lack.value === undefined ? quoted(name) : `${quoted(name)}: ${quoted(value)}`
    throw notImplemented(`${lack.what} (the header ${header} of ${operation})`, lack.fix)
  }
}
