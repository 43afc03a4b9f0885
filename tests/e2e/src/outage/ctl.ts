import { type RunResult, runProgram } from '@cluster/ctl/harness'
import { expect } from 'vitest'
import { ADMIN } from '../accounts.ts'
import type { Member } from './peers.ts'

/** Runs ctl in this process, as the administrator unless `words` have a token. Only one may run at a time. */
export const ctl = ({ restUrl }: Member, words: readonly string[]): Promise<RunResult> =>
  runProgram(['--host', restUrl, '--force-http', ...words], { CLUSTER_CREDENTIALS: `${ADMIN.user}:${ADMIN.password}` })

/** Runs a command that must succeed, and returns its standard output. */
export async function ctlOk(member: Member, words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await ctl(member, words)
  expect(code, `${words.join(' ')}: ${stdout}${stderr}`).toBe(0)
  return stdout
}
