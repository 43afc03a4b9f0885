import { expect, test } from 'vitest'
import { nextVoterChange, type VotersInput } from '../../src/core/voters.ts'

/**
 * Each word is a member: a capital letter is a voter, a small one a non-voter, and `A` leads. Members are stable unless
 * marked `~` (healthy only briefly), `?` (unhealthy) or `!` (failed). `+` always votes, `-` never does, and a digit is a zone.
 */
const membersOf = (text: string): VotersInput['members'] =>
  text.split(' ').map((word) => ({
    id: word.charAt(0).toLowerCase(),
    isVoter: /^[A-Z]/.test(word),
    isResponsive: !/[?!]/.test(word),
    isHealthy: !/[?!]/.test(word),
    isStable: !/[?!~]/.test(word),
    hasFailed: word.includes('!'),
    votes: word.includes('+') ? 'always' : word.includes('-') ? 'never' : 'any',
    tags: { zone: word.replace(/\D/g, '') },
  }))

/** Applies the decisions until there are none, or the leader changes. */
function changesOf(maxVoters: number, text: string): string {
  let members = membersOf(text)
  const made: string[] = []
  while (made.length < 10) {
    const change = nextVoterChange({ leader: 'a', maxVoters, members })
    if (change === undefined) break
    made.push(`${change.type} ${change.id}`)
    if (change.type === 'transfer') break
    members = members.map((one) => (one.id === change.id ? { ...one, isVoter: change.type === 'add-voter' } : one))
  }
  return made.join(', ')
}

test.each<[string, number, string, string]>([
  ['fills free votes at once', 3, 'A~ b~ c~ d~', 'add-voter b, add-voter c'],
  ['promotes nobody who is behind or unwilling', 3, 'A b? c-', ''],
  ['waits for a voter that is down briefly', 3, 'A B C? d', ''],
  ['replaces a failed voter, promotion first', 3, 'A B C! d', 'add-voter d, demote c'],
  ['replaces one voter at a time', 5, 'A B C D! E! f g', 'add-voter f, demote e, add-voter g, demote d'],
  ['leaves a failed voter its vote without a stable candidate', 3, 'A B C! d~', ''],
  ['replaces nobody without a limit', Number.POSITIVE_INFINITY, 'A B C! d', 'add-voter d'],
  ['demotes unhealthy voters first', 3, 'A B? C D E', 'demote b, demote e'],
  ['demotes nobody right after an election', 3, 'A~ B~ C? D~', ''],
  ['promotes a Go peer beyond the limit, and demotes another peer', 3, 'A B C d+', 'add-voter d, demote c'],
  ['never demotes a Go peer or the leader', 1, 'A B+ C+!', ''],
  ['keeps a surplus voter that the quorum needs', 3, 'A B C+ D+! E+!', ''],
  ['promotes nobody without a healthy quorum', 5, 'A B? C? D? e', ''],
  ['replaces an unwilling voter', 3, 'A B- C d', 'add-voter d, demote b'],
  ['keeps an unwilling voter that the quorum needs', 3, 'A B- C?', ''],
  ['hands over from an unwilling leader', 1, 'A- b', 'add-voter b, transfer b'],
  ['replaces a voter from the least used zone', 3, 'A1 B2 C3! d1 e3', 'add-voter e, demote c'],
  ['spreads over the zones', 3, 'A1 B1 C1 d2 e3', 'add-voter d, demote c, add-voter e, demote b'],
  ['swaps nothing for an equal spread', 3, 'A1 B1 C2 d2', ''],
  ['does not spread while a voter is unstable', 3, 'A1 B1 C1~ d2', ''],
])('%s', (_, maxVoters, members, expected) => {
  expect(changesOf(maxVoters, members)).toBe(expected)
})
