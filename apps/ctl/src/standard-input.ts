import { fstatSync } from 'node:fs'
import { ClientError } from './client-error.ts'

/** Throws ClientError if the standard input is a directory, which Node would read as an empty stream. */
export function checkStandardInput(fix: string): void {
  if (fstatSync(0).isDirectory()) throw new ClientError('', `the standard input is a directory: ${fix}`)
}

/** The standard input, as the source of a list. Throws ClientError. */
export function listInput(): typeof process.stdin {
  checkStandardInput('pass a file with the list')
  return process.stdin
}
