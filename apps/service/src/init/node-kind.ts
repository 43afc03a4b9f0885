import { type Environment, VARIABLES } from '../config/environment.ts'
import type { Offer } from '../invitations/messages.ts'

export type NodeKind = NonNullable<Offer['ipfs']>

const NAMES = { kubo: 'a separate Kubo daemon', embedded: 'an embedded IPFS node' } as const

/** The first variable that is set for a section of `ipfs_connector`. */
const variableFor = (section: string, env: Environment): string | undefined =>
  [...VARIABLES].find(
    ([name, { path }]) => path[0] === 'ipfs_connector' && path[1] === section && env[name] !== undefined,
  )?.[0]

/** Chooses the IPFS node of a peer that joins with a token. The `notice` tells the user which, and why. */
export function nodeOfJoiner(
  flag: NodeKind | undefined,
  env: Environment,
  { ipfs: offered }: Pick<Offer, 'ipfs'>,
  isRepeatable = true,
): { readonly kind: NodeKind; readonly notice: string } {
  const choice = (kind: NodeKind, why: string) => ({ kind, notice: `this peer uses ${NAMES[kind]}${why}` })
  if (flag !== undefined) return choice(flag, '.')
  const [kubo, embedded] = [variableFor('ipfshttp', env), variableFor('embedded', env)]
  // Variables for both kinds, as in a file that all peers share, select neither.
  if (kubo && !embedded) return choice('kubo', `, because ${kubo} is set.`)
  if (embedded && !kubo) return choice('embedded', `, because ${embedded} is set.`)
  const kind = offered ?? 'kubo'
  const why = offered ? 'like the inviting peer' : 'because the inviting peer does not say what it uses'
  const other = kind === 'kubo' ? 'embedded' : 'kubo'
  const advice = isRepeatable ? ` To change that, repeat this command with --force --ipfs ${other}` : ''
  return choice(kind, `, ${why}.${advice}`)
}
