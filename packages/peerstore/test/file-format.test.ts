import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { formatPeerstore } from '../src/file-format.ts'
import { parsePeerAddress, parsePeerstore } from '../src/index.ts'

const P1 = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
const P2 = '12D3KooWFBFCDQzAkQSwPZLV883pKdsmb6urQ3sMjfJHUxn5GCVv'

describe('reading the peerstore file', () => {
  it('reads one address per line, in order, and skips comments and empty lines', () => {
    const { addresses, problems } = parsePeerstore(
      `# first\n/ip4/10.0.0.1/tcp/9096/p2p/${P1}\n\n  /ip4/1.1.1.1/tcp/1/p2p/${P1}\n/dns4/b.example/tcp/9096/p2p/${P2}\n`,
    )
    expect(problems).toEqual([])
    expect(addresses).toEqual([
      { peer: P1, address: `/ip4/10.0.0.1/tcp/9096/p2p/${P1}` },
      { peer: P1, address: `/ip4/1.1.1.1/tcp/1/p2p/${P1}` },
      { peer: P2, address: `/dns4/b.example/tcp/9096/p2p/${P2}` },
    ])
  })

  it('accepts CRLF, and converts the legacy /ipfs/ form to /p2p/', () => {
    const { addresses } = parsePeerstore(`/ip4/10.0.0.1/tcp/9096/ipfs/${P1}\r\n`)
    expect(addresses).toEqual([{ peer: P1, address: `/ip4/10.0.0.1/tcp/9096/p2p/${P1}` }])
  })

  const file = `# café\r\n/ip4/10.0.0.1/tcp/9096/p2p/${P1}\r\n/dns4/b.example/tcp/9096/p2p/${P2}\r\n`
  const bigEndian = Buffer.from(`\ufeff${file}`, 'utf16le').swap16()
  it.each([
    ['UTF-8 with a BOM', Buffer.from(`\ufeff${file}`)],
    ['UTF-16', Buffer.from(`\ufeff${file}`, 'utf16le')],
    ['UTF-16 without a BOM', Buffer.from(file, 'utf16le')],
    ['UTF-16, big-endian', bigEndian],
    ['Windows-1252', Buffer.from(file, 'latin1')],
    ['classic Mac line endings', Buffer.from(file.replaceAll('\n', ''))],
    ['an already decoded string', `\ufeff${file}`],
  ])('reads %s', (_name, content) => {
    expect(parsePeerstore(content)).toEqual(parsePeerstore(file))
    expect(parsePeerstore(content).addresses).toHaveLength(2)
  })

  it('reports lines that are neither a comment nor an address', () => {
    const { problems } = parsePeerstore(Buffer.from('192.0.2.9:9096\n/dns4/caf\xe9/tcp/9096\n', 'latin1'))
    expect(problems.map(({ why }) => why)).toEqual([
      'it does not begin with /: write it as /ip4/192.0.2.9/tcp/9096',
      'it is not valid UTF-8',
    ])
  })

  it('suggests the correct form of a mistyped address', () => {
    const wrong = [`/ip4/cluster0/tcp/9096/p2p/${P1}`, '/ip4/10.0.0.1/tcp/9096/p2p/<PEER_ID>']
    expect(parsePeerstore(wrong.join('\n')).problems.map(({ why }) => why)).toEqual([
      expect.stringContaining(`write it as /dns4/cluster0/tcp/9096/p2p/${P1}`),
      '"<PEER_ID>" is not a valid peer ID',
    ])
  })

  it('reports a file in UTF-32 once, with the cause', () => {
    expect(parsePeerstore(Buffer.from('fffe00002f0000006900000070000000', 'hex')).problems).toEqual([
      { line: 1, text: 'the whole file', why: expect.stringContaining('not UTF-8') },
    ])
  })

  it('accepts several addresses on a line, and a trailing comment', () => {
    const [a, b] = [`/ip4/10.0.0.1/tcp/9096/p2p/${P1}`, `/ip4/10.0.0.2/tcp/9096/p2p/${P2}`]
    for (const line of [`${a} ${b}`, `${a}, ${b} # both`, `${a}\t${b} // both`, `${a}\u2028${b}\n\0\0\x1a`])
      expect(parsePeerstore(line)).toEqual(parsePeerstore(`${a}\n${b}`))
  })

  it('reports each invalid line and continues', () => {
    const { addresses, problems } = parsePeerstore(
      `/ip4/10.0.0.300/tcp/9096/p2p/${P1}\n/ip4/10.0.0.1/tcp/9096\n/ip4/10.0.0.1/tcp/9096/p2p/${P1}/p2p-circuit\n/ip4/10.0.0.2/tcp/9096/p2p/${P2}\n`,
    )
    expect(addresses.map(({ peer }) => peer)).toEqual([P2])
    expect(problems.map(({ line }) => line)).toEqual([1, 2, 3])
    for (const { why } of problems.slice(1)) expect(why).toBe('it does not end in /p2p/<peer id>')
  })

  it('rejects an address with an invalid peer id', () => {
    expect(() => parsePeerAddress('/ip4/10.0.0.1/tcp/9096/p2p/nonsense')).toThrow()
  })
})

it('finds every address, for any separator and encoding', async () => {
  const address = fc.integer({ min: 1, max: 65_535 }).map((port) => `/ip4/10.0.0.1/tcp/${port}/p2p/${P1}`)
  const between = fc.constantFrom('\n', '\r\n', '\r', '\n\n', '\n# ü\n', ' \n\t')
  const save = fc.constantFrom<(text: string) => Uint8Array>(
    (text) => Buffer.from(text),
    (text) => Buffer.from(`\ufeff${text}`),
    (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  )
  await fc.assert(
    fc.property(fc.array(address, { maxLength: 5 }), between, save, (addresses, space, bytes) => {
      const read = parsePeerstore(bytes(addresses.join(space)))
      expect(read).toEqual({ addresses: addresses.map((text) => ({ peer: P1, address: text })), problems: [] })
    }),
  )
})

describe('writing the peerstore file', () => {
  it('writes only the DNS addresses of a peer that has any, and sorts IP addresses', () => {
    const named = [`/ip4/10.0.0.1/tcp/9096/p2p/${P1}`, `/dns4/a.example/tcp/9096/p2p/${P1}`]
    const plain = [`/ip4/10.0.0.9/tcp/9096/p2p/${P2}`, `/ip4/10.0.0.2/tcp/9096/p2p/${P2}`]
    expect(formatPeerstore([named, plain])).toBe(
      `/dns4/a.example/tcp/9096/p2p/${P1}\n/ip4/10.0.0.2/tcp/9096/p2p/${P2}\n/ip4/10.0.0.9/tcp/9096/p2p/${P2}\n`,
    )
  })
})
