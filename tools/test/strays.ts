import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'

/**
 * The environment variable that marks the processes of a test run. Children inherit it, so it also identifies those
 * that have lost their parent or left its process group. Its value is a path, such as `/RUN/WORKER/`.
 */
export const OWNER = 'TEST_PROCESS_OWNER'

interface Process {
  readonly pid: number
  readonly parent: number
  /** Contains the environment with which the process was started. */
  readonly text: string
}

function listProcesses(): Process[] {
  if (process.platform !== 'linux') {
    const listing = execFileSync('ps', ['-xEww', '-o', 'pid=,ppid=,command='], { encoding: 'utf8', maxBuffer: 2 ** 28 })
    return [...listing.matchAll(/^ *(\d+) +(\d+) (?!\(?ps\b)(.*)$/gm)].map(([, pid, parent, text = '']) => ({
      pid: Number(pid),
      parent: Number(parent),
      text,
    }))
  }
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const [, parent] = /^.*\) \S (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`, 'latin1')) ?? []
        return [{ pid: Number(pid), parent: Number(parent), text: readFileSync(`/proc/${pid}/environ`, 'latin1') }]
      } catch {
        // The process has exited, or belongs to another user.
        return []
      }
    })
}

/** Returns the marked processes and the caller's children, with all descendants, which may lack the mark. */
function findStrays(owner: string): Set<number> {
  const all = listProcesses()
  const marked = all.filter(({ text }) => text.includes(`${OWNER}=${owner}`))
  const found = new Set([process.pid, ...marked.map(({ pid }) => pid)])
  for (const ancestor of found) for (const { pid, parent } of all) if (parent === ancestor) found.add(pid)
  found.delete(process.pid)
  return found
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch (err) {
    // The process has exited, or has become another user's.
    if (!['ESRCH', 'EPERM'].includes(Object(err).code)) throw err
  }
}

/** Kills all descendants of this process, and every process whose mark starts with `owner`. */
export function killStrays(owner: string): void {
  // All are stopped before any is killed, so that none starts a process that the search would miss.
  const stopped = new Set<number>()
  for (let count = -1; count < stopped.size;) {
    count = stopped.size
    for (const pid of findStrays(owner)) {
      send(pid, 'SIGSTOP')
      stopped.add(pid)
    }
  }
  for (const pid of stopped) send(pid, 'SIGKILL')
}
