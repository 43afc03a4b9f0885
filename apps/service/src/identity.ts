import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError, errorText, type PeerId } from '@cluster/interface'
import { onDisk, writeDurably } from '@cluster/runtime/files'
import { parsePeerId } from '@cluster/runtime/forms'
import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import type { PrivateKey } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import * as z from 'zod'
import { type Environment, plainValue } from './config/environment.ts'
import { formatJson, JsonError, parseJsonObject } from './config/json.ts'
import { isReference, readReference, referenceOf } from './config/secret-references.ts'

export const IDENTITY_FILE = 'identity.json'

/** The peer id and private key of this peer. */
export interface Identity {
  id: PeerId
  privateKey: PrivateKey
  /** A reference to the file that holds the key. It is saved instead of the key. */
  keyReference?: string | undefined
  /** Set if the key was generated just now, so that no data can belong to it. */
  isNew?: boolean
}

const identityFile = z.object({ id: z.string(), private_key: z.string() }).partial()
export type IdentityKeys = z.infer<typeof identityFile>

export async function generateIdentity(): Promise<Identity> {
  const privateKey = await generateKeyPair('Ed25519')
  return { id: peerIdFromPrivateKey(privateKey).toString(), privateKey }
}

const invalid = (file: string, problem: string) => new ClusterError('CONFIG_INVALID', { file, problems: [problem] })

/** Validates the id and the key and checks that they match. Error messages never contain the key. */
export function parseIdentity({ id, private_key }: IdentityKeys, file: string): Identity {
  if (id === undefined || id === '') throw invalid(file, 'identity ID not set')
  if (private_key === undefined || private_key === '') throw invalid(file, 'no identity private_key set')
  let canonical: PeerId
  try {
    canonical = parsePeerId(id)
  } catch (err) {
    throw invalid(file, `id ${JSON.stringify(id)}: error decoding cluster ID: ${errorText(err)}`)
  }
  let privateKey: PrivateKey
  try {
    if (!/^[A-Za-z0-9+/]*={0,2}$/.test(private_key)) throw new Error('invalid base64')
    privateKey = privateKeyFromProtobuf(Buffer.from(private_key, 'base64'))
  } catch (err) {
    throw invalid(file, `private_key: error decoding private_key: ${errorText(err)}`)
  }
  const own = peerIdFromPrivateKey(privateKey).toString()
  if (own !== canonical) {
    throw invalid(file, `identity ID does not match the private_key: id is ${canonical}, but the key belongs to ${own}`)
  }
  return { id: canonical, privateKey }
}

/** Formats identity.json as Go does. */
export const formatIdentity = ({ id, privateKey, keyReference }: Identity): string =>
  formatJson({ id, private_key: keyReference ?? privateKeyToProtobuf(privateKey).toBase64() }, 4)

/** Overrides the values from the file with CLUSTER_ID and CLUSTER_PRIVATEKEY, if set. */
export function withEnvironment(keys: IdentityKeys, env: Environment): IdentityKeys {
  const { CLUSTER_ID: id, CLUSTER_PRIVATEKEY: private_key } = env
  return {
    ...keys,
    ...(id !== undefined && { id: plainValue(id) }),
    ...(private_key !== undefined && { private_key: plainValue(private_key) }),
  }
}

export const hasVariables = (env: Environment): boolean =>
  env.CLUSTER_ID !== undefined || env.CLUSTER_PRIVATEKEY !== undefined

/** Returns the identity of a new peer: the one in the environment, or else a random one. */
export async function initialIdentity(env: Environment): Promise<Identity> {
  if (!hasVariables(env)) return { ...(await generateIdentity()), isNew: true }
  const identity = parseIdentity(withEnvironment({}, env), 'the environment')
  return { ...identity, keyReference: referenceOf(env, 'CLUSTER_PRIVATEKEY') }
}

/** Reads identity.json. Returns undefined if the file does not exist. */
export async function readIdentityFile(folder: string): Promise<IdentityKeys | undefined> {
  const path = join(folder, IDENTITY_FILE)
  const text = await readFile(path).catch((err: NodeJS.ErrnoException) => {
    if (err.code === 'ENOENT') return undefined
    throw invalid(path, errorText(err))
  })
  if (text === undefined) return undefined
  try {
    return identityFile.parse(parseJsonObject(text))
  } catch (err) {
    throw invalid(path, err instanceof JsonError ? err.message : 'id and private_key must be strings')
  }
}

export interface IdentitySources {
  folder: string
  env: Environment
  /** The id and key from a service.json older than Go release 0.11. They are migrated to identity.json. */
  legacy: IdentityKeys | undefined
}

/**
 * Finds the peer's identity without writing anything. The returned `toMove` is set if the identity is still in an old
 * service.json and must be moved to identity.json. Throws the same errors as `loadIdentity`.
 */
export async function findIdentity({
  folder,
  env,
  legacy,
}: IdentitySources): Promise<{ identity: Identity; toMove: Identity | undefined }> {
  const path = join(folder, IDENTITY_FILE)
  const keys = await readIdentityFile(folder)
  if (keys === undefined && legacy !== undefined) {
    const toMove = parseIdentity(legacy, join(folder, 'service.json'))
    const identity = hasVariables(env) ? parseIdentity(withEnvironment(legacy, env), 'the environment') : toMove
    return { identity, toMove }
  }
  if (keys === undefined && !hasVariables(env)) throw new ClusterError('CONFIG_MISSING', { file: path })
  const from = hasVariables(env) ? `${path} with CLUSTER_ID and CLUSTER_PRIVATEKEY from the environment` : path
  const given = withEnvironment(keys ?? {}, env)
  if (isReference(keys?.private_key) && env.CLUSTER_PRIVATEKEY === undefined)
    given.private_key = readReference(keys.private_key, {
      file: path,
      key: 'private_key',
      variable: 'CLUSTER_PRIVATEKEY',
    })
  return { identity: parseIdentity(given, from), toMove: undefined }
}

/** Loads the peer's identity. Throws CONFIG_MISSING if there is none, and CONFIG_INVALID if it is not valid. */
export async function loadIdentity({
  notice,
  ...sources
}: IdentitySources & { notice(text: string): void }): Promise<Identity> {
  const { identity, toMove } = await findIdentity(sources)
  if (toMove !== undefined) {
    await saveIdentity(sources.folder, toMove)
    const [service, path] = ['service.json', IDENTITY_FILE].map((name) => join(sources.folder, name))
    notice(`NOTICE: identity information extracted from ${service} and saved as ${path}.`)
  }
  return identity
}

export async function saveIdentity(folder: string, identity: Identity): Promise<void> {
  const file = join(folder, IDENTITY_FILE)
  await onDisk(file, () => writeDurably(file, formatIdentity(identity)))
}
