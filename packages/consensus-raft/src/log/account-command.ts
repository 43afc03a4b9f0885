import { type Command, parseCommand } from '@cluster/accounts'

/** msgpack never uses this byte, so no command of Go's starts with it. JSON follows. */
const MARK = 0xc1

export const isAccountCommand = (data: Uint8Array): boolean => data[0] === MARK

export function encodeAccountCommand(json: string): Uint8Array {
  const data = Buffer.from(` ${json}`)
  data[0] = MARK
  return data
}

/** Throws if the command is invalid. */
export const decodeAccountCommand = (data: Uint8Array): Command =>
  parseCommand(JSON.parse(Buffer.from(data.buffer, data.byteOffset, data.length).toString('utf8', 1)))
