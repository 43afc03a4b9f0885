import { EXIT_CODES } from '../../apps/service/src/exit-codes.ts'
import { ERRORS, type ErrorCode } from '../../packages/interface/src/errors.ts'
import { STATUS } from '../../packages/rest-api/src/http/error-status.ts'
import { MEANINGS } from './error-meanings.ts'

/** `docs/reference/errors.md` from the one table of errors. */
export function errorsPage(): string {
  const codes = Object.keys(ERRORS) as ErrorCode[]
  const rows = codes.map((code) => {
    const fix = ERRORS[code].fix.replaceAll('|', '\\|')
    return `| \`${code}\` | ${MEANINGS[code]} | ${fix} | ${STATUS[code]} | ${EXIT_CODES[code]} |`
  })
  return `# Errors

Every expected failure has a code. It is the same in the packages, in REST answers (header \`X-Cluster-Error\` where the server
sends one) and in the exit codes of the programs. Compare codes, never texts.

| code | meaning | what to do | HTTP status | [exit code](exit-codes.md) |
| --- | --- | --- | --- | --- |
${rows.join('\n')}
`
}
