const UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB']

/** Formats a size for people, such as `22.8 MB`. A negative one, such as the room of an overfull disk, is `0 B`. */
export function formatBytes(bytes: bigint | number): string {
  let [amount, unit] = [Math.max(Number(bytes), 0), 0]
  for (; amount >= 999.5 && unit < UNITS.length - 1; unit++) amount /= 1000
  const scale = unit === 0 || amount >= 99.95 ? 1 : 10
  return `${Math.round(amount * scale) / scale} ${UNITS[unit]}`
}
