import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { text } from 'node:stream/consumers'
import { killStrays, OWNER } from './strays.ts'

/*
 * The reaper is a process that outlives a test run, and kills what the run has left. It waits for the end of a pipe from
 * Vitest's process, so it also works after Ctrl-C or SIGKILL.
 */

/** Vitest's global setup. */
export function setup(): void {
  const owner = `${process.env[OWNER] ?? '/'}${randomUUID()}/`
  spawn(process.execPath, [import.meta.filename, owner], {
    detached: true,
    stdio: ['pipe', 'ignore', 'inherit'],
  }).unref()
  process.env[OWNER] = owner
}

const [, , owner] = process.argv
if (import.meta.main && owner) {
  await text(process.stdin)
  killStrays(owner)
}
