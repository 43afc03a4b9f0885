import * as z from 'zod'
import { formatGoDuration, parseDuration } from './duration.ts'

/** A non-negative duration in a configuration file: a Go duration string on disk, milliseconds in memory. */
export const goDuration = z
  .codec(z.string(), z.number().nonnegative(), {
    decode: (text, ctx) => {
      const ms = parseDuration(text)
      if (ms !== undefined) return ms
      ctx.issues.push({
        code: 'custom',
        input: text,
        message: `invalid duration ${JSON.stringify(text)}: write it as 30s, 5m or 1h30m`,
      })
      return z.NEVER
    },
    encode: formatGoDuration,
  })
  // Repeat the format as a regular expression, so that editors can validate durations from the JSON Schema.
  .meta({ pattern: '^(0|((\\d+\\.?\\d*|\\.\\d+)(ns|us|µs|μs|ms|s|m|h|d))+)$' })

/** A duration above zero. */
export const positiveDuration = goDuration.refine((ms) => ms > 0, { error: 'must be longer than 0s' })
