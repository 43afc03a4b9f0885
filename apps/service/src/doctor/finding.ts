import { errorText, isClusterError } from '@cluster/interface'
import { rootCauseOf } from '../failure.ts'

/** The result of one check. */
export interface Finding {
  level: 'PASS' | 'WARN' | 'FAIL'
  subject: string
  text: string
  /** How to fix the problem. */
  fix?: string
}

export const pass = (subject: string, text: string): Finding => ({ level: 'PASS', subject, text })
export const warn = (subject: string, text: string, fix: string): Finding => ({ level: 'WARN', subject, text, fix })
export const fail = (subject: string, text: string, fix: string): Finding => ({ level: 'FAIL', subject, text, fix })

export function failed(subject: string, thrown: unknown): Finding {
  const err = rootCauseOf(thrown)
  return fail(subject, errorText(err), isClusterError(err) ? err.fix : 'see the error message')
}

export const findingLine = ({ level, subject, text, fix }: Finding): string =>
  `${level}  ${subject}: ${text}${fix === undefined ? '' : `. Fix: ${fix}`}`

/** Replaces control characters in a text that another peer has chosen. */
export const printable = (text: string): string => text.replace(/\p{C}/gu, '?')
