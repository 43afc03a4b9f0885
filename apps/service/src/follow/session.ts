import { basename, dirname } from 'node:path'
import type { Session } from '../commands/base-command.ts'
import { type LoadedConfig, loadConfig } from '../config/load.ts'
import { rewordFor } from './advice.ts'
import { readFollowerConfig, readOwn, savedTemplate, sourceOf } from './config.ts'
import { ROOT_NAME } from './follower.ts'

/** Makes the commands of ipfs-cluster-service read a follower's settings as the follower does. */
export function followerSession(session: Session): Session {
  const follower = { ...session, name: basename(session.folder) }
  const reword = rewordFor(session.folder)
  return { ...session, isFollower: true, reword, loadConfig: () => readFollowerConfig(follower) }
}

/** A follower's service.json looks like that of any peer with a `source`, so its place or a saved template must tell. */
async function isFollowerFolder(folder: string): Promise<boolean> {
  try {
    const source = sourceOf(await readOwn({ folder }))
    if (source === undefined) return false
    return basename(dirname(folder)) === ROOT_NAME || (await savedTemplate({ folder }, source)) !== undefined
  } catch {
    // Loading the configuration reports what is wrong with it.
    return false
  }
}

/** Adapts a session to the kind of peer that its directory belongs to. */
export const sessionFor = async (session: Session): Promise<Session> =>
  session.loadConfig === undefined && (await isFollowerFolder(session.folder)) ? followerSession(session) : session

/** Loads the configuration of a peer or of a follower. */
export const configFor = async (session: Session): Promise<LoadedConfig> =>
  ((await sessionFor(session)).loadConfig ?? loadConfig)(session)
