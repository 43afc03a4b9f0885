import { millisOf, parseTypedTime } from '@cluster/interface'
import { texts } from './texts.ts'

/** Formats a time for a `TimeField`: in the time zone of the browser, without an offset. */
export const formatLocalTime = (time: number): string =>
  new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 16)

/** Reads the text of a `TimeField`. A date alone means the start of that day. Undefined without a date. */
export function parseLocalTime(text: string): number | undefined {
  if (text === '' || text.startsWith('T')) return undefined
  const time = parseTypedTime(text, 'local')
  // Undefined would mean "never expires".
  if (typeof time !== 'bigint') throw new Error(texts.form.invalidTime(text.replace('T', ' ')))
  return millisOf(time)
}
