import { type RestClient, RestError } from '@cluster/rest-api/client'
import { server } from './server.ts'
import { texts } from './texts.ts'
import { may } from './viewer.ts'

type Chosen = { name: string; nameNote?: string }

/** The name for an upload that the user has not named. A site or a backup must not resolve to it. */
export async function defaultName(name: string, client: RestClient = server): Promise<Chosen> {
  if (!may('read')) return { name: '' }
  try {
    const { hasVersions } = await client.resolveName(name)
    return hasVersions
      ? { name: '', nameNote: texts.add.hasVersions(name) }
      : { name, nameNote: texts.add.takesName(name) }
  } catch (err) {
    if (!(err instanceof RestError)) throw err
    // The upload reports a fault of the peer.
    return err.code === 'NAME_NOT_FOUND' ? { name } : { name: '', nameNote: texts.add.mayBeTaken(name) }
  }
}

/** For files that have no name in common. Under the name of an earlier upload, they would count as its next version. */
export async function freshName(base: string, count = 1): Promise<Chosen> {
  const name = count === 1 ? base : `${base} (${count})`
  const chosen = await defaultName(name)
  return chosen.nameNote === texts.add.takesName(name) ? freshName(base, count + 1) : chosen
}
