/** The POSIX ACLs of Linux, as acl(5) describes them. UnixFS cannot store them. */

import { attributeOf, removeAttribute } from './attributes.ts'

const ACCESS = 'system.posix_acl_access'
const DEFAULT = 'system.posix_acl_default'
// From Linux's posix_acl.h and posix_acl_xattr.h.
const VERSION = 2
const HEADER_BYTES = 4
const ENTRY_BYTES = 8
const TAG = { namedUser: 0x02, group: 0x04, namedGroup: 0x08 } as const

/**
 * The widest mode that grants nobody more than an ACL does. The group bits of `mode` are the ACL's mask. Without the
 * ACL, a named user falls under the group or under the others, and a member of a named group under the others.
 */
export function modeWithin(acl: Buffer, mode: number, uid: number): number {
  if (acl.length % ENTRY_BYTES !== HEADER_BYTES || acl.readUInt32LE() !== VERSION) return mode & ~0o077
  const mask = (mode >> 3) & 0o7
  let [group, others] = [mask, mode & 0o7]
  for (let at = HEADER_BYTES; at < acl.length; at += ENTRY_BYTES) {
    const [tag, granted] = [acl.readUInt16LE(at), acl.readUInt16LE(at + 2) & mask]
    const isOtherUser = tag === TAG.namedUser && acl.readUInt32LE(at + 4) !== uid
    if (isOtherUser || tag === TAG.group) group &= granted
    if (isOtherUser || tag === TAG.namedGroup) others &= granted
  }
  return (mode & ~0o077) | (group << 3) | others
}

/** The ACL of a file or directory, if it has more than its mode says. */
export const aclOf = (path: string | Buffer): Buffer | undefined => attributeOf(path, ACCESS)

/** Whether the new entries of a directory get an ACL. */
export const hasDefaultAcl = (directory: string): boolean => attributeOf(directory, DEFAULT) !== undefined

export const removeDefaultAcl = (directory: string): void => removeAttribute(directory, DEFAULT)
