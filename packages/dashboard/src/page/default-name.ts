import { RestError } from '@cluster/rest-api/client'
import { server } from './server.ts'
import { texts } from './texts.ts'
import { may } from './viewer.ts'

/** The name for an upload that the user has not named. A site or a backup must not resolve to it. */
export async function defaultName(name: string): Promise<{ name: string; nameNote?: string }> {
  if (!may('read')) return { name: '' }
  try {
    const { hasVersions } = await server.resolveName(name)
    return hasVersions
      ? { name: '', nameNote: texts.add.hasVersions(name) }
      : { name, nameNote: texts.add.takesName(name) }
  } catch (err) {
    if (!(err instanceof RestError)) throw err
    // The upload reports a fault of the peer.
    return err.code === 'NAME_NOT_FOUND' ? { name } : { name: '', nameNote: texts.add.mayBeTaken(name) }
  }
}
