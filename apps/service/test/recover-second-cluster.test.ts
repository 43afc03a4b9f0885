import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { raftOf } from '../src/config/consensus.ts'
import { loadPeer } from '../src/daemon/load-peer.ts'
import { recoverPeerset } from '../src/state/raft/recover.ts'
import { goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const OLDER = '12D3KooWHaCsu45XBNmuvLXWVTrLRWwPgkh6wKsHpvyuEEVgdEDS'

it('a peer that knows of an older cluster refuses to recover its own', async () => {
  const folder = temporaryFolder()
  for (const name of ['service.json', 'identity.json']) writeFileSync(join(folder, name), goldenText(name))
  const logger = new MemoryLogger()
  const peer = await loadPeer({ folder, force: false, logger, env: {} }, () => undefined)
  const raft = raftOf(peer.config).folder
  const origin = { by: 'start' as const, older: { peer: OLDER, members: [OLDER, peer.identity.id] } }
  await raft.keepOrigin(origin)
  await expect(recoverPeerset(peer, { survivors: [], readmitted: [] }, logger)).rejects.toMatchObject({
    code: 'SECOND_CLUSTER',
  })
  expect(await raft.origin()).toEqual(origin)
})
