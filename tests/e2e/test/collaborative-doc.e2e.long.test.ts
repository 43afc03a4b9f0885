import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { NO_ROUTERS, needs } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { CTL, runCommand, SERVICE, startCommand } from '../src/command.ts'
import { pageText } from '../src/pages.ts'
import { freePorts } from '../src/ports.ts'

const POLL = { timeout: 30_000, interval: 200 }
const at = (port = 0) => `/ip4/127.0.0.1/tcp/${port}`

/** The page's commands, which may span lines, each with the output that the page shows. */
async function examples(): Promise<{ line: string; output: string }[]> {
  const blocks = [...(await pageText('collaborative')).matchAll(/```console\n(.*?)```/gs)]
  return blocks
    .flatMap(([, block = '']) => [...block.matchAll(/^\$ (.*(?:\n {4}.*)*)\n((?:(?!\$ ).*\n)*)/gm)])
    .map(([, line = '', output = '']) => ({ line, output }))
}

/** A shell in a temporary home directory. All programs listen on loopback, and `url` serves archive.json. */
async function machine() {
  const home = await mkdtemp(join(tmpdir(), 'collab-'))
  onTestFinished(() => rm(home, { recursive: true, force: true }))
  const web = createServer(async (_, response) => response.end(await readFile(join(home, 'archive.json'))))
  await once(web.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void web.close())
  const url = `http://127.0.0.1:${(web.address() as AddressInfo).port}`
  const [cluster, rest] = await freePorts(2)
  const local = (text: string) =>
    text
      .replace('https://example.org', url)
      .replace('/dns4/cluster.example.org/tcp/9096', at(cluster))
      .replace('/home/ada', home)
      .replace(/^ipfs-cluster-ctl (?!--host)/, `ipfs-cluster-ctl --host ${at(rest)} `)
  const optionsFor = (line: string) => ({
    cwd: home,
    env: {
      HOME: home,
      PATH: [dirname(SERVICE), dirname(CTL), process.env.PATH].join(delimiter),
      CLUSTER_MDNSINTERVAL: '0s',
      CLUSTER_LISTENMULTIADDRESS: at(),
      CLUSTER_EMBEDDED_LISTENMULTIADDRESS: at(),
      ...(line.includes('ipfs-cluster-service') && {
        ...NO_ROUTERS,
        CLUSTER_LISTENMULTIADDRESS: at(cluster),
        CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: at(rest),
        CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: at(),
        CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: at(),
      }),
    },
  })
  const run = (line: string) => runCommand('sh', ['-c', local(line)], optionsFor(line))
  const start = async (line: string) => {
    // A daemon must outlive the test, which can take longer than the default limit of a command.
    const peer = startCommand('sh', ['-c', `exec ${local(line)}`], { ...optionsFor(line), timeoutMs: 300_000 })
    onTestFinished(async () => void (await peer.interrupt()))
    await expect.poll(() => peer.stderr, POLL).toContain('READY')
    return peer
  }
  return { web, local, run, start }
}

describe('collaborative.md', needs('jq', spawnSync('jq', ['--version']).status === 0), () => {
  it('publishes a cluster, and a follower gets its pins and content', async () => {
    const { web, local, run, start } = await machine()
    const all = await examples()
    const publishAt = all.findIndex(({ line }) => line.includes('ipfs-cluster-service init'))
    const peers = []
    for (const { line, output } of [...all.slice(publishAt), ...all.slice(0, publishAt)]) {
      if (/ (daemon|run)\b/.test(line)) peers.push(await start(line))
      else if (line.endsWith(' list')) await expect.poll(async () => (await run(line)).stdout, POLL).toBe(output)
      else {
        const { stderr, ...result } = await run(line)
        expect(result, `${line}\n${stderr}`).toMatchObject({ code: 0, ...(output !== '' && { stdout: local(output) }) })
      }
    }
    const [trusted, follower] = peers
    if (!trusted || !follower) expect.unreachable()
    const list = async () => (await run('ipfs-cluster-follow archive list')).stdout
    const ctl = 'ipfs-cluster-ctl --host /unix$HOME/.ipfs-cluster-follow/archive/api-socket'
    const [, cid] = (await list()).split(/\s+/)

    expect((await run(`${ctl} pin rm ${cid}`)).stdout).toContain('follower mode')
    expect((await run('ipfs-cluster-ctl ipfs gc')).stdout).toContain('permissions to call Cluster.RepoGCLocal')
    expect(follower.stderr + trusted.stderr).not.toContain('libp2p-http')

    const doctor = async () => (await run('ipfs-cluster-follow archive doctor')).stdout
    await run(`jq '.pin_tracker.stateless.concurrent_pins = 1' archive.json > next.json && mv next.json archive.json`)
    expect(await doctor()).toMatch(/WARN .*the template has changed.*PASS {2}sync: synced.* 0 failed/s)

    expect((await follower.interrupt()).code).toBe(0)
    expect(await list()).toBe(`offline              ${cid} hello.txt\n`)

    web.close()
    const restarted = await start('ipfs-cluster-follow archive run')
    expect(restarted.stderr).toContain('using the template from the last start')
    await trusted.interrupt()
    expect((await run(`${ctl} cat ${cid}`)).stdout).toBe('hello world\n')
  })
})
