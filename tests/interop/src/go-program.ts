import { spawnSync } from 'node:child_process'
import { beforeEach } from 'vitest'

/** Call at the top of a test file that needs Go. Without Go, its tests are skipped with a reason. */
export function needsGo(): void {
  if (spawnSync('go', ['version']).status === 0) return
  beforeEach(({ skip }) => skip('needs Go'))
}
