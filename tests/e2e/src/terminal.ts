import { dirname } from 'node:path'
import { guardVariables } from '@cluster/testkit'
import { type CommandResult, CTL, runCommand } from './command.ts'

/** Returns the text of a page's code blocks in one language. */
export const blocksIn = (page: string, language: string): string[] =>
  [...page.matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\``, 'gms'))].map(([, block = '']) => block)

/** Splits a console block into its commands, each with the output that the page shows for it. */
export const stepsIn = (block: string): { command: string; output: string }[] =>
  block
    .split(/^\$ /m)
    .slice(1)
    .map((step) => ({ command: step.slice(0, step.indexOf('\n')), output: step.slice(step.indexOf('\n') + 1) }))

/** The arguments with which `env` removes all variables but those of the network guard. */
export const CLEARED = ['-i', ...Object.entries(guardVariables()).map((pair) => pair.join('='))]

/** Runs commands as a user whose home is `home`, until one fails. They inherit no variables except for `PATH`. */
export function inTerminal(home: string, commands: readonly string[]): Promise<CommandResult> {
  const variables = [`HOME=${home}`, `PATH=${dirname(CTL)}:${process.env.PATH}`]
  // bash would read its startup files, because its standard input is a socket.
  const bash = ['bash', '--norc', '-euo', 'pipefail', '-c', commands.join('\n')]
  return runCommand('env', [...CLEARED, ...variables, ...bash], { cwd: home })
}
