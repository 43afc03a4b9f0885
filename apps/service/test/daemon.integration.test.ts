import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ClusterError } from '@cluster/interface'
import { lockFolder } from '@cluster/runtime/lock'
import { eventually, MemoryLogger } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type DaemonOptions, runDaemon } from '../src/daemon/run-daemon.ts'
import { exitCodeOf } from '../src/exit-codes.ts'
import { failureLine, rootCauseOf } from '../src/failure.ts'
import type { RunPeerOptions } from '../src/peer/run-peer.ts'
import { changed, goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const ADDRESS = '/ip4/10.0.0.1/tcp/9096/p2p/12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW'

/** A fake peer controlled by the test. */
class ScriptedPeer {
  readonly isReady = Promise.withResolvers<void>()
  readonly isStopped = Promise.withResolvers<void>()
  readonly ready = this.isReady.promise
  readonly stopped = this.isStopped.promise
  stops = 0
  stop = async (): Promise<void> => {
    this.stops++
    this.isStopped.resolve()
  }
}

function preparedFolder(): string {
  const folder = temporaryFolder()
  mkdirSync(folder, { recursive: true })
  for (const name of ['service.json', 'identity.json']) writeFileSync(join(folder, name), goldenText(name))
  return folder
}

const optionsOf = (folder: string, more: Partial<DaemonOptions> = {}): DaemonOptions => ({
  session: { folder, force: false, logger: new MemoryLogger(), env: {} },
  bootstrap: undefined,
  leave: false,
  stats: false,
  tracing: false,
  stop: new AbortController().signal,
  say: () => undefined,
  ...more,
})

/** Starts the daemon and waits until its peer runs. */
async function started(options: DaemonOptions) {
  const peer = new ScriptedPeer()
  let given: RunPeerOptions | undefined
  const daemon = runDaemon(options, async (settings) => {
    given = settings
    return peer
  })
  daemon.catch(() => undefined)
  await eventually(() => given !== undefined)
  onTestFinished(async () => {
    peer.isStopped.resolve()
    await daemon.catch(() => undefined)
  })
  return { peer, daemon, given: given as unknown as RunPeerOptions }
}

describe('the daemon', () => {
  it('holds the lock while it runs, and passes its flags to the peer', async () => {
    const folder = preparedFolder()
    const { peer, daemon, given } = await started(
      optionsOf(folder, { bootstrap: ` ${ADDRESS} ,`, leave: true, stats: true }),
    )
    expect(given).toMatchObject({ configFolder: folder, bootstrap: [ADDRESS], leaveOnShutdown: true })
    expect(given.config.observations.metrics.enable_stats).toBe(true)
    await expect(lockFolder(folder)).rejects.toMatchObject({ code: 'LOCKED' })
    peer.isReady.resolve()
    peer.isStopped.resolve()
    await daemon
    expect(existsSync(join(folder, 'cluster.lock'))).toBe(false)
  })

  it('applies the log levels from service.json, also on reload', async () => {
    const folder = preparedFolder()
    const options = optionsOf(folder)
    const taken: string[] = []
    const session = { ...options.session, setLogLevels: (levels: string) => void taken.push(levels) }
    const write = (config: object) => writeFileSync(join(folder, 'service.json'), JSON.stringify(config))
    write(changed({ 'cluster.log_level': 'warn' }))
    const { given } = await started({ ...options, session })
    for (const tags of [{ group: 'a' }, { group: 'b' }]) {
      write(changed({ 'cluster.log_level': 'info,raft:debug', 'informer.tags.tags': tags }))
      await given.live?.reload()
    }
    expect(taken).toEqual(['warn', 'info,raft:debug'])
    write(changed({ 'cluster.log_level': 'raft:loud' }))
    await expect(given.live?.reload()).rejects.toThrow(
      'cluster.log_level "raft:loud": "raft:loud" is not a valid LEVEL',
    )
    expect(taken).toHaveLength(2)
  })

  it('restarts a running peer that finds corrupt data, but not one that fails to start', async () => {
    const damaged = () =>
      new ClusterError('DATA_DAMAGED', { file: 'the pin state', offset: 0, why: 'a wrong checksum' })
    const peers = [new ScriptedPeer(), new ScriptedPeer()] as const
    const starts: ScriptedPeer[] = []
    const daemon = runDaemon(optionsOf(preparedFolder()), async () => {
      const peer = peers[starts.length] ?? new ScriptedPeer()
      starts.push(peer)
      return peer
    })
    daemon.catch(() => undefined)
    await eventually(() => starts.length === 1)
    peers[0].isReady.resolve()
    await peers[0].ready
    peers[0].isStopped.reject(damaged())
    await eventually(() => starts.length === 2)
    expect(peers[0].stops).toBe(1)
    peers[1].isReady.reject(damaged())
    await expect(daemon).rejects.toSatisfy((err) => exitCodeOf(rootCauseOf(err)) === 7)
    expect(starts).toHaveLength(2)
  })

  it('rejects an empty --bootstrap on a new peer, but accepts it on a member', async () => {
    const folder = preparedFolder()
    const runs: RunPeerOptions[] = []
    const run = async (options: RunPeerOptions) => {
      runs.push(options)
      const peer = new ScriptedPeer()
      peer.isStopped.resolve()
      return peer
    }
    for (const bootstrap of ['', ' , '])
      await expect(runDaemon(optionsOf(folder, { bootstrap }), run)).rejects.toThrow('--bootstrap is empty')
    expect(runs).toEqual([])
    mkdirSync(join(folder, 'raft'))
    writeFileSync(join(folder, 'raft', 'log'), '')
    await runDaemon(optionsOf(folder, { bootstrap: '' }), run)
    expect(runs).toHaveLength(1)
  })

  it('does not start a peer whose certificate cannot be read', async () => {
    const folder = preparedFolder()
    const tls = { 'api.restapi.ssl_cert_file': 'cert.pem', 'api.restapi.ssl_key_file': 'key.pem' }
    writeFileSync(join(folder, 'service.json'), JSON.stringify(changed(tls)))
    const run = async () => expect.unreachable()
    await expect(runDaemon(optionsOf(folder), run)).rejects.toThrow('api.restapi.ssl_cert_file: ENOENT')
  })

  it('stops its peer on request', async () => {
    const stopping = new AbortController()
    const { peer, daemon } = await started(optionsOf(preparedFolder(), { stop: stopping.signal }))
    stopping.abort()
    await daemon
    expect(peer.stops).toBeGreaterThan(0)
  })

  it('exits cleanly if stopped while its peer is being created or is not ready yet', async () => {
    const stopping = new AbortController()
    const options = optionsOf(preparedFolder(), { stop: stopping.signal })
    let isBuilding = false
    const daemonBuilding = runDaemon(options, async ({ stop }) => {
      isBuilding = true
      await new Promise((resolve) => stop.addEventListener('abort', resolve, { once: true }))
      throw new ClusterError('STOPPED', {})
    })
    await eventually(() => isBuilding)
    stopping.abort()
    await daemonBuilding

    const again = new AbortController()
    const { peer, daemon } = await started(optionsOf(preparedFolder(), { stop: again.signal }))
    again.abort()
    peer.isReady.reject(new ClusterError('STOPPED', {}))
    await daemon
  })

  it('exits cleanly if its peer stops itself before it is ready, as after a removal', async () => {
    const { peer, daemon } = await started(optionsOf(preparedFolder()))
    peer.isReady.reject(new ClusterError('STOPPED', {}))
    peer.isStopped.resolve()
    await daemon
  })

  it('fails with the cause of a failed start, and stops the peer', async () => {
    const folder = preparedFolder()
    const { peer, daemon } = await started(optionsOf(folder))
    peer.isReady.reject(new ClusterError('NO_LEADER', { waitedMs: 15_000, missing: ['B'] }))
    const err = await daemon.catch((thrown: unknown) => thrown)
    expect(failureLine(err)).toBe(
      'error starting cluster: timed out waiting for leader: no quorum within 15000 ms; unreachable: B. Fix: start the missing peers, or check the addresses in their peerstore files',
    )
    expect(exitCodeOf(rootCauseOf(err))).toBe(5)
    expect(peer.stops).toBeGreaterThan(0)
    const lock = await lockFolder(folder)
    lock.release()
  })

  it('fails with the error that stopped a running peer', async () => {
    const { peer, daemon } = await started(optionsOf(preparedFolder()))
    peer.isReady.resolve()
    peer.isStopped.reject(new ClusterError('DISK_FAILED', { file: 'wal', why: 'ENOSPC' }))
    const err = await daemon.catch((thrown: unknown) => thrown)
    expect(failureLine(err)).toContain('error running cluster: cannot write wal: ENOSPC')
    expect(exitCodeOf(rootCauseOf(err))).toBe(6)
  })

  it('releases the lock if the peer cannot be created', async () => {
    const folder = preparedFolder()
    const failing = runDaemon(optionsOf(folder), async () => {
      throw new ClusterError('PORT_IN_USE', { address: '/ip4/0.0.0.0/tcp/9096', what: 'cluster.listen_multiaddress' })
    })
    await expect(failing).rejects.toThrow('starting cluster')
    const lock = await lockFolder(folder)
    lock.release()
  })

  it('rejects an invalid --bootstrap before it touches anything', async () => {
    const folder = join(temporaryFolder(), 'none')
    const failing = runDaemon(optionsOf(folder, { bootstrap: 'foo' }), async () => new ScriptedPeer())
    await expect(failing).rejects.toThrow(
      'error parsing --bootstrap multiaddress "foo": a multiaddress must start with /',
    )
    expect(existsSync(folder)).toBe(false)
  })
})
