import { parseGoDuration } from '@cluster/interface'
import { ClientError } from './client-error.ts'

/** Parses a duration in Go's format, which may begin with days, into milliseconds. */
export const parseDuration = (text: string): number | undefined =>
  parseGoDuration(text.replace(/^\d+d/, (days) => `${Number.parseInt(days, 10) * 24}h`))

/** Like `parseDuration`, but throws ClientError. */
export function durationArgument(flag: string, text: string): number {
  const ms = parseDuration(text)
  if (ms !== undefined) return ms
  throw new ClientError(
    `parsing ${flag}`,
    `time: invalid duration ${JSON.stringify(text)}: write it as 30m, 12h or 90d`,
  )
}
