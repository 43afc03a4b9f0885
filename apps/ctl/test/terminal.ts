import { Readable } from 'node:stream'
import { onTestFinished, vi } from 'vitest'

/**
 * Gives the commands in the current test a fake terminal. It answers their prompts with `answers` in order, and then
 * keeps repeating the last answer.
 */
export function fakeTerminal(...answers: string[]): void {
  const typed = () =>
    Object.assign(
      new Readable({
        read() {
          this.push(`${answers.length > 1 ? answers.shift() : answers[0]}\n`)
          this.push(null)
        },
      }),
      { isTTY: true },
    )
  const stdin = vi.spyOn(process, 'stdin', 'get').mockImplementation(typed as never)
  const { isTTY } = process.stderr
  process.stderr.isTTY = true
  onTestFinished(() => {
    stdin.mockRestore()
    process.stderr.isTTY = isTTY
  })
}

/** Makes standard output a terminal for the current test. */
export function fakeTerminalOutput(): void {
  const { isTTY } = process.stdout
  process.stdout.isTTY = true
  onTestFinished(() => {
    process.stdout.isTTY = isTTY
  })
}
