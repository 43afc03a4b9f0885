/** Formats a time for a `TimeField`: in the time zone of the browser, without an offset. */
export const formatLocalTime = (time: number): string =>
  new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 16)

/** Reads the text of a `TimeField`. A date alone means the start of that day. Undefined without a date. */
export function parseLocalTime(text: string): number | undefined {
  const [date, time] = text.split('T')
  // Without a time, `Date` would use UTC.
  return date ? new Date(`${date}T${time || '00:00'}`).getTime() : undefined
}
