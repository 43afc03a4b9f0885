import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { modeWithin } from '../src/disk/acl.ts'

const OWNER = 0
const TAGS = { owner: 1, user: 2, owningGroup: 4, group: 8, mask: 16, others: 32 } as const
type Named = readonly (readonly [id: number, permissions: number])[]

interface Acl {
  readonly owningGroup: number
  readonly mask: number
  readonly others: number
  readonly users: Named
  readonly groups: Named
}

function storedMode({ owningGroup, mask, others, users, groups }: Acl): number {
  const entry = (tag: number, permissions: number, id = 2 ** 32 - 1) => [tag | (permissions << 16), id]
  const words = [
    2,
    ...entry(TAGS.owner, 6),
    ...users.flatMap(([id, permissions]) => entry(TAGS.user, permissions, id)),
    ...entry(TAGS.owningGroup, owningGroup),
    ...groups.flatMap(([id, permissions]) => entry(TAGS.group, permissions, id)),
    ...entry(TAGS.mask, mask),
    ...entry(TAGS.others, others),
  ]
  return modeWithin(Buffer.from(Uint32Array.from(words).buffer), 0o2600 | (mask << 3) | others, OWNER)
}

/** The access check of acl(5), for a user other than the owner. The owning group has the number 0. */
function granted(acl: Acl, uid: number, gids: readonly number[]): number {
  const own = acl.users.find(([id]) => id === uid)
  const matching = own ? [own] : [[0, acl.owningGroup] as const, ...acl.groups].filter(([id]) => gids.includes(id))
  return matching.length === 0 ? acl.others : matching.reduce((all, [, each]) => all | each, 0) & acl.mask
}

const bits = fc.nat(7)
const named = fc.uniqueArray(fc.tuple(fc.nat(2), bits), { selector: ([id]) => id })
const acls = fc.record({ owningGroup: bits, mask: bits, others: bits, users: named, groups: named })

it('the mode of a file with an ACL is the widest that grants nobody more', () => {
  const memberships = [[], [1], [2], [1, 2]]
  fc.assert(
    fc.property(acls, (acl) => {
      const leastOf = (own: readonly number[]) =>
        [1, 2, 3]
          .flatMap((uid) => memberships.map((gids) => granted(acl, uid, [...own, ...gids])))
          .reduce((least, each) => least & each)
      // A named entry for the owning group can only add to its rights.
      const isPlain = acl.groups.every(([id]) => id !== 0)
      const [mode, widest] = [storedMode(acl), 0o2600 | (leastOf([0]) << 3) | leastOf([])]
      expect(isPlain ? mode : mode | widest).toBe(widest)
    }),
  )
})

it('an ACL in an unknown format leaves only the permissions of the owner', () => {
  fc.assert(
    fc.property(fc.uint8Array(), (bytes) => {
      fc.pre(bytes[0] !== 2)
      expect(modeWithin(Buffer.from(bytes), 0o4777, OWNER)).toBe(0o4700)
    }),
  )
})
