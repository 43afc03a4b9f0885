const number = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 })

export const count = (value: number): string => number.format(value)
export const ms = (value: number): string => `${value.toFixed(2)} ms`
export const ratio = (value: number, limit: number): string => `${(value / limit).toFixed(2)} x`

/** Formats a table whose first row is the header. */
export function table(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => (row[column] ?? '').length)))
  return rows
    .map((row) =>
      row
        .map((cell, column) => (column === 0 ? cell.padEnd(widths[0] ?? 0) : cell.padStart(widths[column] ?? 0)))
        .join('  '),
    )
    .join('\n')
}

/** Returns a quantile of the sorted values. A `share` of 0.5 gives the median. */
export const quantile = (sorted: readonly number[], share: number): number =>
  sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN
