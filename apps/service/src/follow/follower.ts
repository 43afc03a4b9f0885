import type { Session } from '../commands/base-command.ts'

/** The follower of one cluster. `name` is the user's name for the cluster, and the name of `folder`. */
export interface Follower extends Pick<Session, 'folder' | 'env' | 'logger'> {
  readonly name: string
}

export const print = (...lines: readonly string[]): void => void process.stdout.write(`${lines.join('\n')}\n`)
