import { join } from 'node:path'
import { expect } from 'vitest'
import type { Peer } from './peer.ts'

export const backupOf = async ({ restUrl }: Peer): Promise<string> => (await fetch(`${restUrl}/backup`)).text()

/** Runs a `state` command that must succeed on a stopped peer. */
export async function state(peer: Peer, words: readonly string[], stdin = ''): Promise<void> {
  const { code, stderr } = await peer.service(['state', ...words], {}, stdin)
  expect(code, stderr).toBe(0)
}

/** The first segment of the raft log in a peer's directory. */
export const walOf = (folder: string) => join(folder, 'raft/wal/000000000001.wal')
