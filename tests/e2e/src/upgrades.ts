import { hasCommit, needs } from '@cluster/testkit'
import { expect } from 'vitest'
import type { Programs } from './command.ts'
import { pageText } from './pages.ts'
import type { Peer } from './peer.ts'

/** The options of a test that builds an earlier release. */
export const inHistory = (commit: string) => ({
  ...needs(`commit ${commit}, which a shallow clone lacks`, hasCommit(commit)),
  timeout: 900_000,
})

/** The command blocks under a heading of upgrading.md, up to the next heading. */
async function blocksUnder(heading: string): Promise<string[][]> {
  const section = (await pageText('upgrading')).split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`))
  const blocks = [...(section ?? '').matchAll(/```sh\n(.*?)```/gs)]
  expect(blocks, `commands under "${heading}"`).not.toEqual([])
  return blocks.map(([, block = '']) => block.trim().split(/\n */))
}

/** Runs lines of the page on a peer, with the programs that the peer has. */
async function follow(peer: Peer, lines: readonly string[] = []): Promise<void> {
  for (const line of lines) {
    const args = line.split(' ').slice(1)
    if (args[0] === 'daemon') peer.start({ args: args.slice(1) })
    else {
      const { code, stdout, stderr } = await peer.service(args)
      expect(code, `${line} on ${peer.name}: ${stdout}${stderr}\n${peer.tail()}`).toBe(0)
    }
  }
}

/** Switches a running peer to today's programs, and runs `whileStopped` between its stop and its start. */
export async function upgrade(peer: Peer, whileStopped?: () => Promise<void>): Promise<void> {
  peer.setup.programs = undefined
  await follow(peer, ['ipfs-cluster-service upgrade-check'])
  expect(await peer.stop()).toBe(0)
  await whileStopped?.()
  await follow(peer, ['ipfs-cluster-service daemon', 'ipfs-cluster-service status --wait 5m'])
}

/** Switches a running peer back, with the commands of upgrading.md. */
export async function downgrade(peer: Peer, old: Programs): Promise<void> {
  peer.setup.programs = old
  const [checks, restart] = await blocksUnder('Downgrading')
  await follow(peer, checks)
  expect(await peer.stop()).toBe(0)
  await follow(peer, restart)
}
