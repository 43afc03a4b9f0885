import { join } from 'node:path'
import { homeFolder } from '@cluster/cli'
import type { Session } from '../commands/base-command.ts'

export const NAME = 'ipfs-cluster-follow'
/** The name of the folder that has the followers' folders by default. */
export const ROOT_NAME = `.${NAME}`
export const defaultRoot = (): string => join(homeFolder(process.env), ROOT_NAME)
export const socketOf = (folder: string): string => `/unix${join(folder, 'api-socket')}`

/** The follower of one cluster. `name` is the user's name for the cluster, and the name of `folder`. */
export interface Follower extends Pick<Session, 'folder' | 'env' | 'logger'> {
  readonly name: string
}

export const print = (...lines: readonly string[]): void => void process.stdout.write(`${lines.join('\n')}\n`)
