import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'

const ROOT = ['--force-http', '--basic-auth', 'root:word']

it("an account cannot pin the administrator's backup, but can save the same folder", async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer()
  await peer.configure({ 'api.restapi.basic_auth_credentials': { root: 'word' } })
  await cluster.startFixed()
  const folder = join(cluster.folder, 'papers')
  mkdirSync(folder)
  // Large enough for an incremental upload.
  const text = Array.from({ length: 400_000 }, (_, i) => i).join()
  writeFileSync(join(folder, 'lease'), text)
  const cid = (await peer.ctlOk(...ROOT, 'save', folder)).trim()
  await peer.ctlOk(...ROOT, 'accounts', 'create', 'alice')
  const [token = ''] = /ipfsc_\S+/.exec(await peer.ctlOk(...ROOT, 'tokens', 'create', 'alice')) ?? []
  const alice = ['--force-http', '--token', token]

  for (const path of [cid, `${cid}/lease`])
    expect((await peer.ctl(...alice, 'pin', 'add', path)).stdout).toContain('belongs to another owner')

  const first = await peer.ctl(...alice, 'save', folder)
  expect(first).toMatchObject({ code: 0, stdout: `${cid}\n`, stderr: expect.stringContaining('read again') })
  writeFileSync(join(folder, 'will'), 'the will')
  expect(await peer.ctl(...alice, 'save', folder)).toMatchObject({ code: 0, stderr: '' })
  expect(await peer.ctlOk(...alice, 'cat', 'papers/lease')).toBe(text)
})
