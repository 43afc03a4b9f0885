import { parseDuration } from '@cluster/interface'
import { ClientError } from './client-error.ts'

/** Like `parseDuration`, but throws ClientError. */
export function durationArgument(flag: string, text: string): number {
  const ms = parseDuration(text)
  if (ms !== undefined) return ms
  throw new ClientError(
    `parsing ${flag}`,
    `time: invalid duration ${JSON.stringify(text)}: write it as 30m, 12h or 90d`,
  )
}
