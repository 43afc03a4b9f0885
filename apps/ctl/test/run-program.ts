import { vi } from 'vitest'
import { main } from '../src/program.ts'

export interface RunResult {
  code: number
  stdout: string
  stderr: string
}

/** Runs a command line in this process and returns its exit code and output. */
export async function runProgram(
  words: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<RunResult> {
  const written = { stdout: '', stderr: '' }
  const spies = (['stdout', 'stderr'] as const).map((name) =>
    vi.spyOn(process[name], 'write').mockImplementation((chunk) => {
      written[name] += chunk
      return true
    }),
  )
  for (const name of ['CLUSTER_CREDENTIALS', 'IPFS_CLUSTER_TOKEN', 'IPFS_CLUSTER_HOST', 'IPFS_CLUSTER_CONTEXT'])
    vi.stubEnv(name, '')
  // Ignore the contexts of the user who runs the tests.
  vi.stubEnv('XDG_CONFIG_HOME', '/nonexistent')
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  try {
    return { code: await main(words), ...written }
  } finally {
    for (const spy of spies) spy.mockRestore()
    vi.unstubAllEnvs()
  }
}
