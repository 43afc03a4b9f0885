import { hkdfSync } from 'node:crypto'
import { UsageError } from '@cluster/cli'
import type { PeerId } from '@cluster/interface'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import type { Environment } from '../config/environment.ts'
import type { Identity } from '../identity.ts'

const SEED_MIN = 32
const KEY_BYTES = 32
/**
 * Maximum number of peers that may share a seed. `init` derives a key for each initial peer, so a mistyped huge number
 * would take very long.
 */
const PEERS_MAX = 1_000

/** The unparsed seed options of `init`, as given in flags or environment variables. */
export interface SeedOptions {
  seed: string | undefined
  index: string | undefined
  expect: string | undefined
}

/**
 * The identity, secret and initial peer ids derived from a seed. Each peer can compute them without contacting the
 * others.
 */
export interface Seeded {
  identity: Identity
  /** The cluster secret to use if none is given, as 64 hexadecimal digits. */
  secret: string
  /** The ids of the initial peers in index order. Empty without `--bootstrap-expect`. */
  initialPeers: readonly PeerId[]
}

/** Derives the identity, secret and initial peers from a seed. Returns undefined without a seed. Throws UsageError. */
export async function fromSeed({ seed, index, expect }: SeedOptions): Promise<Seeded | undefined> {
  if (seed === undefined) {
    if (index === undefined && expect === undefined) return undefined
    const flag = index === undefined ? '--bootstrap-expect' : '--identity-index'
    throw new UsageError(`${flag} requires a seed. Fix: set CLUSTER_IDENTITYSEED to the same value on all peers`)
  }
  // Trim the seed, because a value read from a file often ends with a newline.
  const text = seed.trim()
  if (text.length < SEED_MIN)
    throw new UsageError(
      `the identity seed has ${text.length} characters, which is too short: anyone who guesses it gets the keys of all peers. Fix: use at least ${SEED_MIN} random characters`,
    )
  const own = numberIn(index, { name: '--identity-index', min: 0, max: PEERS_MAX - 1 })
  const count = expect === undefined ? 0 : numberIn(expect, { name: '--bootstrap-expect', min: 1, max: PEERS_MAX })
  if (expect !== undefined && own >= count)
    throw new UsageError(
      `index ${own} is outside the ${count} initial peers (0 to ${count - 1}). Fix: omit --bootstrap-expect and join with \`daemon --bootstrap\``,
    )
  const first = await Promise.all(Array.from({ length: count }, (_, each) => identityOf(text, each)))
  return {
    identity: first[own] ?? (await identityOf(text, own)),
    secret: derived(text, 'secret').toString('hex'),
    initialPeers: first.map(({ id }) => id),
  }
}

/**
 * With CLUSTER_INVITESEEDED, every peer of the seed counts as invited. The Helm chart sets it, since its new pods have no
 * token, and keeps a removed pod from restarting by other means. Whoever has the seed has the members' keys anyway.
 */
export function invitedBySeed(env: Environment): ((peer: PeerId) => Promise<boolean>) | undefined {
  const seed = env.CLUSTER_IDENTITYSEED?.trim()
  if (env.CLUSTER_INVITESEEDED !== 'true' || !seed) return undefined
  const derive = () => Promise.all(Array.from({ length: PEERS_MAX }, async (_, i) => (await identityOf(seed, i)).id))
  let ids: Promise<readonly PeerId[]> | undefined
  return async (peer) => {
    ids ??= derive()
    return (await ids).includes(peer)
  }
}

function numberIn(text: string | undefined, { name, min, max }: { name: string; min: number; max: number }): number {
  const number = /^\d{1,9}$/.test(text ?? '') ? Number(text) : Number.NaN
  if (number >= min && number <= max) return number
  const given = text === undefined ? 'is missing' : `is "${text}"`
  throw new UsageError(`${name} ${given}. Fix: use a number from ${min} to ${max}`)
}

async function identityOf(seed: string, index: number): Promise<Identity> {
  const privateKey = await generateKeyPairFromSeed('Ed25519', derived(seed, `identity ${index}`))
  return { id: peerIdFromPrivateKey(privateKey).toString(), privateKey }
}

/**
 * Derives key material from the seed with HKDF. The `label` strings must never change, or different releases would
 * derive different peer ids from the same seed.
 */
const derived = (seed: string, label: string): Buffer =>
  Buffer.from(hkdfSync('sha256', seed, '', `ipfs-cluster ${label}`, KEY_BYTES))
