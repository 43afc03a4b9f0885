import { Readable } from 'node:stream'
import { onTestFinished, vi } from 'vitest'

/** Runs this test's commands on a fake terminal that gives these answers in order, then repeats the last. */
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
