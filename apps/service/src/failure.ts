import { UsageError } from '@cluster/cli'
import { type ErrorCode, errorText, escapeControls, isClusterError } from '@cluster/interface'

/** Wraps an error (`cause`) with the step in which it occurred. */
export class Failure extends Error {
  override readonly name = 'Failure'

  constructor(doing: string, cause: unknown) {
    super(doing, { cause })
  }
}

/** Runs a step. If it throws, the message shown to the user starts with `error <doing>`. */
export async function during<T>(doing: string, step: () => T | Promise<T>): Promise<T> {
  try {
    return await step()
  } catch (err) {
    throw new Failure(doing, err)
  }
}

export const rootCauseOf = (err: unknown): unknown => (err instanceof Failure ? rootCauseOf(err.cause) : err)

/** Replacements for the fixes of errors, for a program in which they do not apply. */
export type Fixes = Readonly<Partial<Record<ErrorCode, string>>>

/** Formats an error as one line for the user: what failed, why, and how to fix it. */
export function failureLine(err: unknown, fixes: Fixes = {}): string {
  const cause = rootCauseOf(err)
  const doing = err instanceof Failure ? `error ${err.message}: ` : cause instanceof UsageError ? '' : 'error: '
  const fix = isClusterError(cause) ? `. Fix: ${fixes[cause.code] ?? cause.fix}` : ''
  return `${doing}${oneLine(errorText(cause))}${fix}`
}

/**
 * Reduces an error message to one line. Messages from libraries can span several lines and even include stack traces,
 * and those from a server can contain control characters.
 */
const oneLine = (text: string): string =>
  escapeControls(text.replaceAll('\r\n', '\n'))
    .replace(/\n\s+at .*/g, '')
    .replace(/\s*\n\s*/g, ' ')
    .replace(/[.\s]+$/, '')
