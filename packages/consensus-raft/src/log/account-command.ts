import { type Command, parseCommand } from '@cluster/accounts'

/** msgpack never uses this byte, so no command of Go's starts with it. JSON follows. */
const MARK = 0xc1

export const isAccountCommand = (data: Uint8Array): boolean => data[0] === MARK

export function encodeAccountCommand(json: string): Uint8Array {
  const data = Buffer.from(` ${json}`)
  data[0] = MARK
  return data
}

/** Makes a command differ from all equal ones, so that its sender can find it in the log. Every release ignores the key. */
export const withStamp = (json: string, stamp: string): string => `${json.slice(0, -1)},"stamp":"${stamp}"}`

export const jsonOfAccountCommand = (data: Uint8Array): string =>
  Buffer.from(data.buffer, data.byteOffset, data.length).toString('utf8', 1)

/** Throws if the command is invalid. */
export const decodeAccountCommand = (data: Uint8Array): Command => parseCommand(JSON.parse(jsonOfAccountCommand(data)))
