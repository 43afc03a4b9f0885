import { spawnSync } from 'node:child_process'

/** The commit of the last release, 2.0.0. */
export const LAST_RELEASE = '4ecf96fae'

/** False in a shallow clone, and without git. */
export const hasCommit = (commit: string): boolean =>
  spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: import.meta.dirname }).status === 0
