import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'
import type { Peer } from '@cluster/e2e/peer.ts'
import { type Kubo, kuboProgram } from '@cluster/testkit'
import { expect } from 'vitest'
import type { RestPeer } from './rest.ts'

const GUIDE = ['operations/replacing-go.md', 'reference/go-migration.md']
  .map((page) => readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8'))
  .join('\n')

/** Returns a command, after checking that the guide still has it. */
export function fromGuide(command: string): string {
  expect(GUIDE).toContain(command)
  return command
}

/** Returns the code blocks under a heading. Checks their number, so that a new block cannot go untested. */
export function blocksUnder(heading: string, count: number): string[] {
  const section = GUIDE.split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? ''
  const blocks = [...section.matchAll(/```sh\n(.*?)```/gs)].map(([, block = '']) => block.trim())
  expect(blocks, `code blocks under "${heading}"`).toHaveLength(count)
  return blocks
}

interface Surroundings {
  /** The peer that answers on this machine's REST port, if it is not the machine's own. */
  readonly local?: RestPeer
  /** The peer on the machine that `ssh` reaches. */
  readonly remote?: RestPeer
  readonly kubo?: Kubo
}

const PROGRAMS = `
ipfs-cluster-service() { "$SERVICE" "$@"; }
ipfs-cluster-ctl() { "$CTL" --host "/ip4/127.0.0.1/tcp/$PORT" "$@"; }
ipfs() { "$KUBO" "$@"; }
ssh() { shift; PORT=$REMOTE_PORT "$@"; }
`

/** Runs a code block on the machine of `peer`, and returns its output. A leading `daemon` starts that peer. */
export async function runBlock(peer: Peer, block: string, surroundings: Surroundings = {}): Promise<string> {
  const { local = peer, remote, kubo } = surroundings
  const [daemon = '', flags] = /^ipfs-cluster-service daemon(.*)/.exec(block) ?? []
  if (flags !== undefined) peer.start({ args: flags.split(' ').filter(Boolean) })
  const env = {
    ...process.env,
    ...peer.env,
    SERVICE: peer.programs.service,
    CTL: peer.programs.ctl,
    PORT: new URL(local.restUrl).port,
    ...(remote && { REMOTE_PORT: new URL(remote.restUrl).port }),
    ...(kubo && { KUBO: await kuboProgram(), IPFS_PATH: kubo.folder }),
  }
  const script = PROGRAMS + block.slice(daemon.length).replaceAll('~/.ipfs-cluster', '"$IPFS_CLUSTER_PATH"')
  const options = { cwd: peer.setup.folder, env, timeout: 200_000 }
  return (await promisify(execFile)('bash', ['-eo', 'pipefail', '-c', script], options)).stdout
}
