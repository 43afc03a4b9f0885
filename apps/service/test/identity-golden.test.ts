import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { formatIdentity, parseIdentity } from '../src/identity.ts'

interface Vector {
  name: string
  value: { identityJson: string; id: string }
}
const vectors: Vector[] = JSON.parse(readFileSync(new URL('golden/wire/identity.json', import.meta.url), 'utf8'))

describe('identities of Go peers', () => {
  it.each(vectors)('$name: round-trips unchanged', ({ value }) => {
    const identity = parseIdentity(JSON.parse(value.identityJson), 'identity.json')
    expect(identity.id).toBe(value.id)
    expect(formatIdentity(identity)).toBe(value.identityJson)
  })
})
