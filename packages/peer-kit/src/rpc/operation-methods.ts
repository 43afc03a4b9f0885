import { OPERATIONS, type PeerCall, s } from '@cluster/interface/api'
import { type Codec, empty, mapped, text } from '@cluster/msgpack'
import { requiredCid, unary } from '@cluster/rpc'

const json = ({ plain }: PeerCall['output']): Codec<unknown> =>
  mapped(
    text(),
    (sent) => plain.read(JSON.parse(sent)),
    (value) => JSON.stringify(plain.write(value)),
  )

const argOf = ({ input }: PeerCall): Codec<unknown> => {
  if (input === undefined) return empty()
  return input === s.cid ? requiredCid() : input === s.string ? text() : json(input)
}

/** The RPC method for the `peerCall` of each operation. `PeerCallers` and `PeerAnswers` have their types. */
export const operationMethods: object = Object.fromEntries(
  [...OPERATIONS].flatMap(([as, { peerCall: call }]) => {
    if (call === undefined) return []
    const limits = { argBytesMax: 64 << 10, ...(call.replyBytesMax && { replyBytesMax: call.replyBytesMax }) }
    return [[call.name, unary({ as, access: 'trusted', arg: argOf(call), reply: json(call.output), ...limits })]]
  }),
)
