/** Releases before 2.0.0 let an empty variable clear a text, a list or a map of service.json. */

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { emptyVariablesOf } from '@cluster/cli'
import { ClusterError, isClusterError } from '@cluster/interface'
import { modeOf } from '../config/consensus.ts'
import { fromText, variableOf } from '../config/environment.ts'
import { parseJsonObject } from '../config/json.ts'
import { CONFIG_FILE, readConfig } from '../config/load.ts'
import { serviceSchema } from '../config/schema.ts'
import { isReference } from '../config/secret-references.ts'
import { isUnsetByEmpty, type JsonObject, leaves, setAt, valueAt } from '../config/walk.ts'
import { fileOf } from '../config/write.ts'
import { type Finding, fail } from '../doctor/finding.ts'
import { dataFormatOf, isBefore } from './format-marker.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

type Peer = Pick<UpgradedPeer, 'config' | 'env' | 'folder'>

/** The keys that had another value, because their variables are empty. */
async function clearedKeys({ config, env, folder }: Peer) {
  const own = parseJsonObject(await readFile(join(folder, CONFIG_FILE)))
  const current = JSON.stringify(fileOf(config))
  const meaningOf = (file: JsonObject) => readConfig(file, CONFIG_FILE, folder, {}).config
  return [...leaves(serviceSchema)].filter(({ path, schema, kind }) => {
    if (!emptyVariablesOf(env).includes(variableOf(path))) return false
    // In these cases, an empty variable has always been unset.
    if (kind === 'number' || kind === 'boolean' || isUnsetByEmpty(schema) || isReference(valueAt(own, path)))
      return false
    const former: JsonObject = JSON.parse(current)
    if (valueAt(former, path.slice(0, -1)) === undefined) return false
    setAt(former, path, fromText('', kind))
    try {
      return !isDeepStrictEqual(meaningOf(former), meaningOf(JSON.parse(current)))
    } catch (err) {
      // No release has started with that value.
      if (isClusterError(err, 'CONFIG_INVALID')) return false
      throw err
    }
  })
}

export async function emptyVariables(peer: Peer): Promise<Finding | undefined> {
  const keys = await clearedKeys(peer)
  if (keys.length === 0) return undefined
  const names = keys.map(({ path }) => variableOf(path))
  const fixes = keys.map(({ path, kind }) =>
    kind === 'text'
      ? `${path.join('.')} to "" in ${CONFIG_FILE}`
      : `${variableOf(path)}='${kind === 'list' ? '[]' : '{}'}'`,
  )
  const hadNoSecret = names.includes('CLUSTER_SECRET')
  const cutOff = hadNoSecret
    ? '. This peer has run without a secret, so with the one in its file it would be cut off from the others'
    : ''
  const better = hadNoSecret
    ? '. Without a secret, the peer may also need CLUSTER_ALLOWANONYMOUS=true, which opens its APIs, so prefer to give all peers one secret'
    : ''
  return fail(
    'variables',
    `an empty variable no longer overrides ${CONFIG_FILE}, which changes the effect of ${names.join(', ')}${cutOff}`,
    `to keep the settings in use, set ${fixes.join(', and ')}. To change them, remove the empty variables${better}`,
  )
}

/**
 * Stops the first start on data of a release before 2.0.0, since the peer could otherwise leave its cluster, trust other
 * peers, or contact routers that it has never used. Throws CONFIG_INVALID.
 */
export async function refuseEmptyVariables(peer: Peer): Promise<void> {
  const marker = await dataFormatOf(modeOf(peer.config).folder)
  if (marker === undefined || !isBefore(marker, '2.0.0')) return
  const finding = await emptyVariables(peer)
  if (finding === undefined) return
  throw new ClusterError('CONFIG_INVALID', { file: 'the environment', problems: [`${finding.text}: ${finding.fix}`] })
}
