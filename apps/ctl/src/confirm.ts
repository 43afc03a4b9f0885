import { closeSync, openSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { ReadStream } from 'node:tty'

/** Prompts on stderr. Resolves to true only for "y" or "yes". */
export type Confirm = (question: string) => Promise<boolean>

async function ask(question: string, input: NodeJS.ReadableStream): Promise<boolean> {
  process.stderr.write(`${question} [y/N] `)
  // With `terminal: false`, the terminal itself handles line editing and turns Ctrl-C into a signal.
  const lines = createInterface({ input, terminal: false })
  try {
    for await (const line of lines) return /^y(es)?$/i.test(line.trim())
  } finally {
    lines.close()
  }
  process.stderr.write('\n')
  return false
}

function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'))
    return true
  } catch {
    // The process has no controlling terminal, so it cannot prompt.
    return false
  }
}

/**
 * Returns a function that prompts the user, or undefined if the session is not interactive, as in a script. If the
 * command reads its data from stdin, the user's answer is read from the controlling terminal instead.
 */
export function terminalConfirm({ readsStdin = false }: { readonly readsStdin?: boolean } = {}): Confirm | undefined {
  if (!process.stderr.isTTY) return undefined
  if (!readsStdin) return process.stdin.isTTY ? (question) => ask(question, process.stdin) : undefined
  if (!hasTerminal()) return undefined
  return async (question) => {
    const terminal = new ReadStream(openSync('/dev/tty', 'r'))
    try {
      return await ask(question, terminal)
    } finally {
      terminal.destroy()
    }
  }
}
