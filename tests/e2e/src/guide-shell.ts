import { dirname } from 'node:path'
import { expect } from 'vitest'
import { ADMIN } from './accounts.ts'
import { type CommandResult, CTL, runCommand, SERVICE } from './command.ts'
import type { Peer } from './peer.ts'

export const PATH = `${dirname(CTL)}:${dirname(SERVICE)}:${process.env.PATH}`

/** Runs a line of a guide in the administrator's shell on the peer's machine, and confirms any question. */
export function tryInShell(peer: Peer, line: string): Promise<CommandResult> {
  const login = { IPFS_CLUSTER_HOST: peer.restUrl, CLUSTER_CREDENTIALS: `${ADMIN.user}:${ADMIN.password}` }
  const env = { ...peer.env, ...peer.initEnv, ...login, PATH }
  return runCommand('sh', ['-c', line], { env, cwd: dirname(peer.setup.folder), stdin: 'y\n', timeoutMs: 90_000 })
}

/** Like `tryInShell`, for a line that must succeed. Returns its output. */
export async function inShell(peer: Peer, line: string): Promise<string> {
  const { code, stdout, stderr } = await tryInShell(peer, line)
  expect(code, `${line}\n${stdout}${stderr}${peer.tail()}`).toBe(0)
  return stdout
}

export const joinTokenIn = (output: string): string | undefined => /join1_\S+/.exec(output)?.[0]

/** Creates an account that has the site `blog`, and prints a token of that account. The peer needs a gateway. */
export const CREATE_TENANT = [
  'mkdir site && echo hello > site/index.html',
  'ipfs-cluster-ctl accounts create acme >&2',
  'ipfs-cluster-ctl --account acme publish site --name blog >&2',
  'ipfs-cluster-ctl tokens create acme',
].join(' && ')
export const WITH_GATEWAY = { 'api.gateway.http_listen_multiaddress': '/ip4/127.0.0.1/tcp/0' }

/** Lists the sites of the account with this token. */
export const listSites = (token: string): string =>
  `unset CLUSTER_CREDENTIALS; IPFS_CLUSTER_TOKEN=${token.trim()} ipfs-cluster-ctl sites ls`

/** The statuses of anonymous requests to the REST API, the pinning service and the proxy. */
export function anonymousStatuses({ setup: { ports } }: Peer): Promise<number[]> {
  const targets = [`${ports.rest}/pins/recover`, `${ports.pinsvc}/pins`, `${ports.proxy}/api/v0/pin/ls`]
  return Promise.all(targets.map(async (to) => (await fetch(`http://127.0.0.1:${to}`, { method: 'POST' })).status))
}
