import { expect, it, onTestFinished } from 'vitest'
import { COMMANDS } from '../src/commands/index.ts'
import { runProgram } from './run-program.ts'

function terminal(stream: NodeJS.WriteStream, columns: number): void {
  const before = { isTTY: stream.isTTY, columns: stream.columns }
  Object.assign(stream, { isTTY: true, columns })
  onTestFinished(() => void Object.assign(stream, before))
}

it('the help has a group for every built-in command', async () => {
  const { stdout } = await runProgram(['help'])
  expect(stdout).toContain('COMMANDS:\n   Add and read content:\n     add  ')
  expect(stdout).not.toContain('From plugins')
})

it.each([
  ['stdout', 80],
  ['stderr', 60],
] as const)('all help but its examples fits if %s is a terminal of %d columns', async (name, columns) => {
  terminal(process[name], columns)
  for (const id of ['', 'pin', ...Object.keys(COMMANDS)]) {
    const { stdout } = await runProgram(['help', ...id.split(':').filter(Boolean)])
    const wide = stdout.split('\n').filter((line) => line.length > columns && !/^\$ |^(bash|zsh|fish)\b/.test(line))
    expect(wide, id).toEqual([])
  }
})

it('doctor names the program that has it, and the command that gives a verdict', async () => {
  const { code, stderr } = await runProgram(['doctor'])
  expect(code).toBe(3)
  expect(stderr).toMatch(/"ipfs-cluster-service doctor".*verdict.*"ipfs-cluster-ctl health"/)
})
