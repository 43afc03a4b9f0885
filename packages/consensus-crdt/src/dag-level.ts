/** Opens the LevelDB of a peer's DAG, unless it is corrupt. */

import { existsSync } from 'node:fs'
import { cp, mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CrdtStore, type Level } from '@cluster/crdt'
import { ClusterError, errorText } from '@cluster/interface'
import { damageInOpen, lastApplied } from '@cluster/pinset'
import { onDisk } from '@cluster/runtime/files'
import { ClassicLevel } from 'classic-level'
import { CrdtFolder } from './folder.ts'

/** The usual advice is for raft: a crdt peer has no membership to give up, and does not join again. */
const DAMAGE_FIX =
  'run `ipfs-cluster-service state cleanup` (the old data is renamed, not deleted) and start this peer again: it gets the pins from the other peers. ' +
  'If it is the only peer, run `state export --damaged --file pins.json` before the cleanup, and `state import pins.json` after it'

const damaged = (file: string, why: string): ClusterError =>
  new ClusterError('DATA_DAMAGED', { file, offset: 0, why }, { fix: DAMAGE_FIX })

/** Call this before the ledger of IPFS pins is created, so that a ledger without a DAG proves that the DAG was lost. */
export async function createDag(folder: CrdtFolder): Promise<void> {
  if (!folder.hasDag) await (await openLevel(folder)).close()
}

/** Changes nothing, and also works while a peer uses the directory. Throws DATA_DAMAGED, DISK_FAILED. */
export async function assertIntactDag(folder: CrdtFolder): Promise<void> {
  const path = folder.dagPath
  // LevelDB would skip what it cannot read, and the peer would take the rest for the whole pinset.
  const damage = await damageInOpen(path)
  if (damage !== undefined) throw damaged(path, damage)
  // With a new DAG, the peer would unpin everything that its ledger lists.
  if (!folder.hasDag && existsSync(folder.ledgerPath)) throw damaged(path, 'it is missing, but this peer has had one')
}

/** The DAG is written before the pinset, so one that is behind it has lost changes. Throws DATA_DAMAGED. */
export function assertNotBehind(path: string, { sequence }: CrdtStore, applied: number): void {
  if (applied > sequence) throw damaged(path, `it has ${sequence} changes, but the pinset has ${applied}`)
}

/**
 * Finds a truncated log in a stopped peer's DAG, which its checksums do not show. Reads a temporary copy, because
 * LevelDB rewrites the files that it opens. Throws DATA_DAMAGED, DISK_FAILED.
 */
export async function assertCompleteDag(folder: CrdtFolder): Promise<void> {
  if (!folder.hasDag || !existsSync(folder.statePath)) return
  await using scratch = await onDisk(tmpdir(), () => mkdtempDisposable(join(tmpdir(), 'ipfs-cluster-')))
  const copy = new CrdtFolder(join(scratch.path, 'crdt'))
  for (const part of ['statePath', 'dagPath'] as const)
    await onDisk(copy[part], () => cp(folder[part], copy[part], { recursive: true, dereference: true }))
  await using level = await openLevel(copy)
  assertNotBehind(folder.dagPath, await CrdtStore.open(level), await lastApplied(copy.statePath))
}

export async function openLevel(folder: CrdtFolder): Promise<Level> {
  const path = folder.dagPath
  await folder.create()
  await assertIntactDag(folder)
  const level = new ClassicLevel<string, Uint8Array>(path, { valueEncoding: 'view' })
  try {
    await level.open()
    return level
  } catch (err) {
    const cause = err instanceof Error && err.cause instanceof Error ? err.cause : err
    const code = cause instanceof Error && 'code' in cause ? cause.code : undefined
    if (code === 'LEVEL_LOCKED') throw new ClusterError('LOCKED', { folder: path }, { cause: err })
    if (code === 'LEVEL_CORRUPTION') throw damaged(path, errorText(cause))
    throw new ClusterError('DISK_FAILED', { file: path, why: errorText(cause) }, { cause: err })
  }
}
