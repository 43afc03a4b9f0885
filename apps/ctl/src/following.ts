/** What commands say about a named pin that follows an IPNS name or a DNSLink. */

import { followedPath, type PinRequest } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import type { Session } from './commands/base-command.ts'
import { escapeForTerminal } from './format/escape.ts'
import { quoted, requestsNamed } from './pin-names.ts'

/** Prints nothing unless the version follows a path. */
export function noteFollowing(version: PinRequest | undefined, verb: 'follows' | 'no longer follows'): void {
  const path = followedPath(version)
  if (version && path) process.stderr.write(`${quoted(version.name)} ${verb} ${escapeForTerminal(path)}\n`)
}

/** Newest first. Empty if the peer refuses, since setting a name needs no permission to read, and reports its own errors. */
export const visibleVersions = (session: Session, name: string): Promise<readonly PinRequest[]> =>
  requestsNamed(session, name).then(
    ({ versions }) => versions,
    (err: unknown) => {
      if (!(err instanceof RestError)) throw err
      return []
    },
  )
