import { array, type Codec, field, int, mapped, struct, text } from '@cluster/msgpack'
import type { Configuration, Server } from '../core/types.ts'

/**
 * The wire values for a server's suffrage (whether it may vote). Go has a third value, staging (2). A staging server
 * has no vote, and is decoded as a non-voter.
 */
const SUFFRAGE = { voter: 0, 'non-voter': 1 } as const

const server: Codec<Server> = mapped(
  struct('hashicorp', {
    id: field('ID', text()),
    address: field('Address', text()),
    suffrage: field('Suffrage', int()),
  }),
  ({ id, address, suffrage }): Server => ({
    // In IPFS Cluster, a server's ID and its address are both the peer ID. hashicorp/raft dials the address.
    id: id === '' ? address : id,
    suffrage: suffrage === SUFFRAGE.voter ? 'voter' : 'non-voter',
  }),
  ({ id, suffrage }) => ({ id, address: id, suffrage: SUFFRAGE[suffrage] }),
)

/**
 * Encodes and decodes the data of a configuration entry, in the format that Go peers use
 * (docs/internals/go/raft.md#configurations).
 */
export const configurationCodec: Codec<Configuration> = struct('hashicorp', {
  servers: field('Servers', array(server, { maxLength: 10_000 })),
})

/** The legacy configuration format that InstallSnapshot still carries: the voters' addresses. */
export const votersCodec: Codec<readonly string[]> = array(text(), { maxLength: 10_000 })

export const votersOf = ({ servers }: Configuration): string[] =>
  servers.filter(({ suffrage }) => suffrage === 'voter').map(({ id }) => id)
