import { pinOf, revivePin } from '@cluster/interface'
import { pinCodec } from '@cluster/rpc'
import { expect, it } from 'vitest'

it('a pin received over RPC survives JSON.stringify', () => {
  const pin = pinOf('bafkqabtimvwgy3yk', { shardSize: 1024n })
  expect(revivePin(JSON.parse(JSON.stringify(pinCodec.decode(pinCodec.encode(pin)))))).toEqual(pin)
})
