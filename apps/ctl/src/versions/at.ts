/** The flag `--at`, which selects a version by its date. */

import { Flags } from '@cluster/cli'
import { millisOf, parseTypedTime } from '@cluster/interface'
import { ClientError } from '../client-error.ts'

export const atFlag = {
  at: Flags.string({
    helpValue: 'TIME',
    description:
      'read the version of a name that was the newest at 2026-12-24 (the end of that day), at "2026-12-24 18:00" ' +
      'in local time, at a time that a command has printed, or 12h, 3d or 2w ago',
  }),
}

/** There is no `m`, which means minutes in a duration, and months in `save --keep`. */
const AGE_UNITS: Readonly<Record<string, number>> = { h: 3_600_000, d: 86_400_000, w: 604_800_000 }

/**
 * Returns the last millisecond of the day, minute or second in `text`, so that a version is found by its date as it is
 * printed. Throws ClientError.
 */
export function atArgument(text: string, nowMs: number): number {
  const [, count, unit = ''] = /^(\d{1,5})([hdw])$/.exec(text) ?? []
  if (count !== undefined) return nowMs - Number(count) * (AGE_UNITS[unit] ?? 0)
  const time = parseTypedTime(text, 'local')
  if (typeof time !== 'bigint')
    throw new ClientError(
      'parsing at',
      `${JSON.stringify(text)} is not a valid time: write it as 2026-12-24, "2026-12-24 18:00" or 2026-12-24T18:00:00Z, or as an age: 12h, 3d or 2w`,
    )
  const start = millisOf(time)
  // A day has 23 or 25 hours when the clocks change.
  if (!text.includes(':')) return new Date(start).setHours(24, 0, 0, 0) - 1
  if (/[.,]/.test(text)) return start
  return start + (/:\d\d:/.test(text) ? 999 : 59_999)
}
