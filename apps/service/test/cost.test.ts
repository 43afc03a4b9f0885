import { type CostCase, checkCost, filled, nested } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { decodeMessage, joinReply } from '../src/invitations/messages.ts'
import { createToken, parseToken, TOKEN_PREFIX, tokensIn } from '../src/invitations/token.ts'

const TEXT = 256 << 10

const withAddresses = (addresses: string[]) =>
  parseToken(createToken({ peer: 'a', cluster: '', expiresAt: 0, addresses }))
const reply = (text: string) => expect(decodeMessage(joinReply, Buffer.from(text))).toBeUndefined()

test.each<CostCase>([
  ['a text with many prefixes of join tokens', () => tokensIn(filled(TEXT, TOKEN_PREFIX)).map(parseToken), /checksum/],
  ['a join token with many addresses', () => withAddresses(Array(TEXT / 4).fill('')), /content is invalid/],
  ['a reply to a join that is nested', () => reply(`{"offer":${nested(60 << 10, '[', ']')}}`), 'read'],
])('%s costs no more than its size', checkCost)
