import { ClusterError } from '@cluster/interface'
import { CID_BASES } from '@cluster/runtime/forms'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { identity } from 'multiformats/hashes/identity'
import type { Command } from './commands.ts'

const LIBP2P_KEY = 0x72
const GO_NAMES: Readonly<Record<string, string>> = { x64: 'amd64', win32: 'windows' }

/** Handles `version`, which Kubo's command line asks for before every command. It is the version of the peer. */
export const version: Command = async (exchange, { api }) => {
  const system = [process.arch, process.platform].map((name) => GO_NAMES[name] ?? name).join('/')
  exchange.json(`${JSON.stringify({ Version: api.version(), Commit: '', Repo: '', System: system, Golang: '' })}\n`)
}

/** Handles `id`. An account's view hides the IPFS node, so it gets the ID of the peer, and no addresses. */
export const id: Command = async (exchange, { api, limit }) => {
  const { parameters, args } = exchange
  const baseName = parameters.text('peerid-base') || 'b58mh'
  const base = CID_BASES.find(({ name }) => name === baseName)
  if (base === undefined && baseName !== 'b58mh')
    parameters.reject('peerid-base', `cannot be ${JSON.stringify(baseName)}: must be b58mh or a base such as base36`)
  const { ipfs, id: peer } = await api.id(limit)
  if (ipfs.error !== '') throw new ClusterError('IPFS_FAILED', { why: ipfs.error })
  const own = ipfs.id ?? peer
  const digest = Digest.decode(base58btc.baseDecode(own))
  const shown = base === undefined ? own : CID.createV1(LIBP2P_KEY, digest).toString(base.encoder)
  if (args.some((arg) => arg !== own && arg !== shown))
    parameters.reject('id', 'cannot look up other nodes through the cluster: omit the argument')
  const output = {
    ID: shown,
    // An RSA key is too long to be part of its ID.
    PublicKey: digest.code === identity.code ? digest.digest.toBase64() : '',
    Addresses: ipfs.addresses,
    AgentVersion: `ipfs-cluster/${api.version()}`,
    Protocols: [],
  }
  exchange.json(`${JSON.stringify(output)}\n`)
}
