import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

it('a peer starts with a legacy configuration file and environment variables, and accepts pasted values', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: 'embedded' })
  // Simulate a configuration that was written by `init` of a version from 0.11 to 0.14.4, and then saved with Notepad.
  await peer.configure({ 'monitor.pubsubmon.failure_threshold': 3 })
  const file = join(peer.setup.folder, 'service.json')
  await writeFile(file, `\ufeff${(await readFile(file, 'utf8')).replaceAll('\n', '\r\n')}`, 'utf16le')
  const misplaced = await peer.service(['daemon', '--config', file])
  expect(misplaced).toMatchObject({ code: 2, stderr: expect.stringContaining('must be a directory, not a file') })
  const alone = await peer.service(['daemon', '--bootstrap', ''])
  expect(alone).toMatchObject({ code: 2, stderr: expect.stringContaining('--bootstrap is empty') })
  peer.start({
    env: { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: `'{"admin": "p:w"}'`, CLUSTER_ALLOCATOR_ALLOCATEBY: 'freespace' },
  })
  await peer.ready()
  expect(peer.log).toContain('obsolete keys are ignored: monitor.pubsubmon.failure_threshold')
  expect(peer.log).toContain('CLUSTER_ALLOCATOR_ALLOCATEBY is unknown. Fix: use CLUSTER_BALANCED_ALLOCATEBY')
  const authorization = `Basic ${btoa('admin:p:w')}`
  const answer = await fetch(
    `${peer.restUrl}/pins/${encodeURIComponent(` ${CID}\n`)}?replication_factor_min=1&replication_factor_max=1`,
    {
      method: 'POST',
      headers: { authorization },
    },
  )
  expect(await answer.json()).toMatchObject({ cid: CID, allocations: [peer.id] })
})
