import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { formatPeerstore } from '../src/file-format.ts'
import { parsePeerstore } from '../src/index.ts'

interface Vector {
  name: string
  hex: string
  value: { line: string; peer: string }[]
}
const vectors: Vector[] = JSON.parse(readFileSync(new URL('golden/peerstore.json', import.meta.url), 'utf8'))

describe('peerstore files of Go peers', () => {
  it.each(vectors)('$name round-trips', ({ hex, value }) => {
    const text = Buffer.from(hex, 'hex').toString()
    const { addresses, problems } = parsePeerstore(text)
    expect(problems).toEqual([])
    expect(addresses).toEqual(value.map(({ line, peer }) => ({ peer, address: line })))
    expect(formatPeerstore(addresses.map(({ address }) => [address]))).toBe(text)
  })
})
