/** What the machine of a removed peer still has (docs/reference/peer-operations.md#what-a-removed-machine-keeps). */

import { scanTemporaryTokens, scanTokens } from '@cluster/accounts'
import type { AbortOptions, Leftover, PeerId, Rows } from '@cluster/interface'
import type { PlacementDeps } from '../deps.ts'

const KEYS_SHOWN = 20
const ROTATION = 'docs/operations/failures.md#rotating-the-cluster-secret'
/** How a setting without a value is shown. A secret one is otherwise hidden, but still tells that it is set. */
const UNSET: ReadonlySet<string> = new Set(['null', 'false', '""', '[]', '{}', '["*"]'])

/** The settings are those of this peer: all peers share them, and the removed one may be down. */
export async function leftoversOf(
  deps: PlacementDeps,
  leaving: readonly PeerId[],
  options: AbortOptions,
): Promise<readonly Leftover[]> {
  const { state, consensus, host, clock } = deps
  const rows = consensus.accountLog?.rows
  const config = host.config?.() ?? []
  const isSet = (pattern: RegExp) => config.some(({ key, value }) => pattern.test(key) && !UNSET.has(value))
  const keys = rows === undefined ? [] : await validS3Keys(rows, clock.now(), options)
  const leftovers: readonly (Leftover | false)[] = [
    state.count > 0 && {
      what: 'the content in its IPFS node, and the pinset',
      fix: 'Erase its disks before you give it away.',
    },
    keys.length > 0 && s3Secrets(keys),
    await clusterSecret(deps, leaving, options),
    isSet(/\.basic_auth_credentials$/) && {
      what: "the users' passwords, or their hashes",
      fix: 'Change them in `basic_auth_credentials` on each peer.',
    },
    isSet(/^cluster\.webhooks$/) && {
      what: 'the URLs and secrets of the webhooks',
      fix: 'Replace them at their receivers, and in `cluster.webhooks` on each peer.',
    },
    // A seed is never saved, so the only sign of one is that the IDs of the peers were known in advance.
    isSet(/\.(init_peerset|trusted_peers)$/) && {
      what: 'the keys of all peers, if it was set up with `CLUSTER_IDENTITYSEED`',
      fix: 'In that case, replace each peer with one that has a new identity.',
    },
    isSet(/\.private_swarm$/) && {
      what: "Kubo's swarm key, with which it can fetch all content",
      fix: 'Give the other Kubo nodes a new `swarm.key`.',
    },
  ]
  return leftovers.filter((leftover) => leftover !== false)
}

async function clusterSecret(
  { policy, admissions }: PlacementDeps,
  leaving: readonly PeerId[],
  options: AbortOptions,
): Promise<Leftover> {
  const fix = `Rotate the secret: see ${ROTATION}`
  const readmits = 'the cluster secret, with which `ipfs-cluster-service daemon --bootstrap` brings it back'
  if (!policy.changesMembers || !(await admissions.hasProtectedData())) return { what: readmits, fix }
  const { lax, silent } = await admissions.findLaxMembers(leaving, options)
  if (lax.length > 0)
    return {
      what: `${readmits} through a member that is not upgraded: ${lax.join(', ')}`,
      fix: `Upgrade all members. ${fix}`,
    }
  const unless =
    silent.length > 0 ? `, unless a member that did not answer runs Go or release 2.0.0: ${silent.join(', ')}` : ''
  return {
    what: `the cluster secret, although it comes back only with \`ipfs-cluster-ctl peers invite\`${unless}`,
    fix,
  }
}

async function validS3Keys(rows: Rows, now: number, options: AbortOptions) {
  const keys: { readonly id: string; readonly account: string }[] = []
  for (const scan of [scanTokens(rows, options), scanTemporaryTokens(rows, undefined, options)])
    for await (const chunk of scan)
      for (const { id, account, secret, revokedAt, expiresAt = Number.POSITIVE_INFINITY } of chunk)
        if (secret !== undefined && revokedAt === undefined && expiresAt > now) keys.push({ id, account })
  return keys
}

function s3Secrets(keys: readonly { readonly id: string; readonly account: string }[]): Leftover {
  const ids = keys.slice(0, KEYS_SHOWN).map(({ id }) => id)
  const others = keys.length > ids.length ? ' `ipfs-cluster-ctl tokens ls` lists the others.' : ''
  const what = keys.length === 1 ? 'the secret of 1 S3 key' : `the secrets of ${keys.length} S3 keys`
  return {
    what: `${what}, in its raft.old.0 (or raft) and backups directories`,
    fix: `Give each client a new key, as with \`ipfs-cluster-ctl tokens create ${keys[0]?.account} --s3\`, and run \`ipfs-cluster-ctl tokens revoke ${ids.join(' ')}\`.${others}`,
  }
}
