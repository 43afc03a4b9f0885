import { once } from 'node:events'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { ClusterError } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { lockFolder } from '@cluster/runtime/lock'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { JsonObject } from '../../src/config/walk.ts'
import { runDoctor } from '../../src/doctor/run-doctor.ts'
import { rewordFor } from '../../src/follow/advice.ts'
import { loadFollowerConfig } from '../../src/follow/config.ts'
import { defaultRoot } from '../../src/follow/follower.ts'
import { sessionFor } from '../../src/follow/session.ts'
import { generateIdentity, saveIdentity } from '../../src/identity.ts'
import { Levels, LineLogger, parseLevels } from '../../src/logging.ts'
import { runPeer } from '../../src/peer/run-peer.ts'
import { goldenFile } from '../config/golden-file.ts'
import { temporaryFolder } from '../folder.ts'
import { TestPeer } from '../running.ts'

const LOOPBACK = '/ip4/127.0.0.1/tcp/0'

/** A trusted peer of the cluster "archive", and a follower whose template names that peer's API. */
async function cluster(cluster_name: string, folder = temporaryFolder()) {
  const trusted = await TestPeer.create()
  trusted.settings.consensus = { crdt: { cluster_name: 'archive', trusted_peers: [] } }
  await (await trusted.start()).ready
  const template = {
    cluster: { ...(goldenFile().cluster as JsonObject), mdns_interval: '0s', peer_addresses: [trusted.address] },
    consensus: { crdt: { cluster_name, trusted_peers: [trusted.id] } },
    api: { restapi: { http_listen_multiaddress: `/ip4/127.0.0.1/tcp/${new URL(trusted.restUrl).port}` } },
  }
  const web = createServer((_, response) => response.end(JSON.stringify(template)))
  await once(web.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void web.close())
  const own = {
    source: `http://127.0.0.1:${(web.address() as AddressInfo).port}`,
    cluster: { listen_multiaddress: LOOPBACK },
    ipfs_connector: { embedded: { listen_multiaddress: LOOPBACK, storage_max: '1MB' } },
  }
  const identity = await generateIdentity()
  mkdirSync(folder, { recursive: true })
  await saveIdentity(folder, identity)
  writeFileSync(join(folder, 'service.json'), JSON.stringify(own), { mode: 0o600 })
  const session = { name: 'archive', folder, force: false, env: {}, logger: new MemoryLogger() }
  const run = async () => {
    const lock = await lockFolder(folder)
    const { config } = await loadFollowerConfig(session)
    const peer = await runPeer({
      configFolder: folder,
      config,
      identity,
      logger: session.logger,
      clock: systemClock,
      bootstrap: [],
      leaveOnShutdown: false,
      stop: new AbortController().signal,
    })
    onTestFinished(() => peer.stop().finally(() => lock.release()))
    return peer
  }
  const doctor = async () => {
    const lines: string[] = []
    return { code: await runDoctor(session, (line) => lines.push(line)), text: lines.join('\n') }
  }
  return { trusted, session, run, doctor }
}

describe('doctor on the folder of a follower', () => {
  it('passes a healthy one, with its own node and its sync', async () => {
    const { run, doctor } = await cluster('archive')
    await (await run()).ready
    const { code, text } = await doctor()
    expect(text).toMatch(/PASS {2}sync: synced.*PASS {2}cluster_name: "archive".*PASS {2}IPFS: embedded/s)
    expect(code).toBe(0)
  })

  it('finds a wrong cluster name, and does not ask the API that the template names', async () => {
    const { trusted, run, doctor } = await cluster('archiv')
    await run()
    const { code, text } = await doctor()
    expect(text).toContain('WARN  sync: not synced: waiting')
    expect(text).toMatch(new RegExp(`FAIL {2}cluster_name: it is "archiv" here.*${trusted.id}`))
    expect(code).toBe(1)
  })

  it('works before the first run, and saves no template', async () => {
    const { session, doctor } = await cluster('archive', join(temporaryFolder(), '.ipfs-cluster-follow/archive'))
    expect(await doctor()).toEqual({ code: 0, text: expect.stringContaining('stopped, and has never been synced') })
    expect(existsSync(join(session.folder, 'template.json'))).toBe(false)
  })
})

it("a peer's folder is not taken for a follower's, even if it has a template", async () => {
  const session = { folder: temporaryFolder(), force: false, env: {}, logger: new MemoryLogger() }
  const template = { consensus: { crdt: {} } }
  const source = { source: 'http://127.0.0.1:1' }
  const isFollower = async (own: object, saved: object) => {
    writeFileSync(join(session.folder, 'service.json'), JSON.stringify(own))
    writeFileSync(join(session.folder, 'template.json'), JSON.stringify(saved))
    return (await sessionFor(session)).isFollower === true
  }
  expect(await isFollower(source, template)).toBe(false)
  expect(await isFollower(template, { ...source, ...template })).toBe(false)
  expect(await isFollower(source, { ...source, ...template })).toBe(true)
})

it.each([
  [join(defaultRoot(), 'archive'), '`ipfs-cluster-follow archive doctor`'],
  ["/data/ada's $&", "`ipfs-cluster-follow --config /data 'ada'\\''s $&' doctor`"],
])('the log of the follower in %s gives a command for that follower', (folder, command) => {
  const lines: string[] = []
  const sink = { levels: new Levels(parseLevels('')), format: 'json', clock: systemClock } as const
  const logger = new LineLogger({
    ...sink,
    reword: rewordFor(folder),
    write: (line) => lines.push(JSON.parse(line).msg),
  })
  logger.warn(new ClusterError('NOT_SYNCED', { missingNodes: 0 }).fix)
  expect(lines).toEqual([expect.stringContaining(command)])
})

it("advice about the other programs names the follower's folder or socket", () => {
  expect(rewordFor('/data/x')('`ipfs-cluster-service status`, `ipfs-cluster-ctl ipfs gc`')).toBe(
    '`ipfs-cluster-service --config /data/x status`, `ipfs-cluster-ctl --host /unix/data/x/api-socket ipfs gc`',
  )
})
