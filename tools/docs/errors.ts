import { ERRORS, type ErrorCode } from '@cluster/interface'
import { STATUS } from '@cluster/rest-api/harness'
import { EXIT_CODES } from '@cluster/service/harness'
import { MEANINGS } from './error-meanings.ts'

/** Generates `docs/reference/errors.md` from the error table. */
export function errorsPage(): string {
  const codes = Object.keys(ERRORS) as ErrorCode[]
  const rows = codes.map((code) => {
    const fix = ERRORS[code].fix.replaceAll('|', '\\|')
    return `| \`${code}\` | ${MEANINGS[code]} | ${fix} | ${STATUS[code]} | ${EXIT_CODES[code]} |`
  })
  return `# Errors

Every expected failure has an error code. The same code is used in the libraries and in REST responses (the \`X-Cluster-Error\`
header, where present), and it determines the programs' exit code. Match on codes, never on messages.

| code | meaning | what to do | HTTP status | [exit code](exit-codes.md) |
| --- | --- | --- | --- | --- |
${rows.join('\n')}
`
}
