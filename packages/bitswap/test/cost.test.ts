import { type CostCase, checkCost } from '@cluster/testkit'
import { test } from 'vitest'
import { decodeMessage, MESSAGE_BYTES } from '../src/message.ts'

const repeating = (hex: string) => decodeMessage(Buffer.alloc(MESSAGE_BYTES, hex, 'hex'))

test.each<CostCase>([
  ['a message with many want lists', () => repeating('0a00'), 'read'],
  ['a message with many blocks', () => repeating('1a060a0401551220'), 'read'],
  ['a message with nested groups', () => repeating('7b'), /has a protobuf group/],
])('%s costs no more than its size', checkCost)
