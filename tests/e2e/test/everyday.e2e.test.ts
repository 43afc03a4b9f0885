import { mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { allocations } from '../src/pins.ts'

it('a user keeps versions, restores a file, edits pins, deletes the largest and undoes that, all by name', async () => {
  await using cluster = await TestCluster.create()
  const [peer, other] = await cluster.addPeers(2)
  if (peer === undefined || other === undefined) throw new Error('the cluster needs two peers')
  // Like the manual's example, this drops the tag `group`, which the default `allocate_by` lists.
  for (const each of cluster.peers) await each.configure({ 'informer.tags.tags': { region: each.name } })
  await cluster.startFixed()
  const at = (path: string) => join(cluster.folder, path)
  const ctl = async (line: string, ...rest: string[]) => (await peer.ctlOk(...line.split(' '), ...rest)).trim()

  await mkdir(at('documents'))
  const nights: string[] = []
  for (let night = 1; night <= 8; night++) {
    await writeFile(at('documents/key'), `night ${night}`, { mode: 0o600 })
    nights.unshift(await ctl('add -Q -r --name documents --keep 7 --preserve-mode --wait', at('documents')))
  }
  const versions = async () => (await ctl('pin versions -q documents')).split('\n')
  await expect.poll(versions, { timeout: 20_000 }).toEqual(nights.slice(0, 7))

  await other.ctlOk('get', '-o', at('key'), 'documents/key')
  expect(await readFile(at('key'), 'utf8')).toBe('night 8')
  expect((await stat(at('key'))).mode & 0o777).toBe(0o600)

  const rest = (path: string, init?: RequestInit) => fetch(`${other.restUrl}${path}`, init)
  expect(await (await rest('/names/documents')).json()).toMatchObject({ cid: nights[0], has_versions: true })
  expect(await (await rest('/content/name/documents/key')).text()).toBe('night 8')
  expect(await (await rest('/folder/name/documents')).json()).toMatchObject({ name: 'key' })
  const body = new FormData()
  body.append('file', new Blob(['an edit']), 'key')
  const stale = await rest(`/add?name=documents&keep=7&if-current=${nights[1]}`, { method: 'POST', body })
  expect([stale.status, stale.headers.get('x-cluster-error')]).toEqual([409, 'NAME_CHANGED'])

  const film = 'a frame '.repeat(10_000)
  await writeFile(at('film'), film)
  const cid = await ctl('add -Q --name film --metadata year=2026 --wait', at('film'))
  await ctl('pin edit --name holiday film')
  await ctl('pin edit --replication 1 --all --yes')
  expect(await allocations(peer)).toEqual(new Set([cid, ...nights.slice(0, 7)]))
  expect((await ctl('pin ls --json')).match(/"replication_factor_max": 1,/g)).toHaveLength(8)
  expect(await versions()).toEqual(nights.slice(0, 7))

  const edited = { cid, name: 'holiday', metadata: { year: '2026' }, replication_factor_max: 1 }
  expect(JSON.parse(await ctl('pin ls --sort size --limit 1 --json'))).toMatchObject(edited)

  await ctl('pin rm holiday')
  expect(await ctl('pin ls')).not.toContain(cid)
  expect(await ctl('history holiday')).toContain(cid)
  await ctl('undo holiday')
  expect(JSON.parse(await ctl('pin ls --json holiday'))).toMatchObject(edited)
  expect(await peer.ctlOk('cat', 'holiday')).toBe(film)
})
