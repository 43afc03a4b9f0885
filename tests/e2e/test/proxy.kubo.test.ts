import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { carOf } from '@cluster/kubo-connector/harness'
import { eventually, type Kubo } from '@cluster/testkit'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { Peer } from '../src/peer.ts'
import { PeerWithKubo } from '../src/peer-with-kubo.ts'
import { allocations } from '../src/pins.ts'

/** Tests the proxy with the real `ipfs` CLI as its client. */
let one: PeerWithKubo
let kubo: Kubo
let peer: Peer

beforeAll(async () => {
  one = await PeerWithKubo.start()
  ;({ kubo, peer } = one)
})
afterAll(() => one[Symbol.asyncDispose]())

const ipfs = (...args: string[]) => kubo.ipfs('--api', `/ip4/127.0.0.1/tcp/${peer.setup.ports.proxy}`, ...args)
const pinset = async () => [...(await allocations(peer))]
const file = (text: string) => one.file(`${text}.txt`, text)

async function blockOf(value: unknown) {
  const data = dagCbor.encode(value)
  return { cid: CID.createV1(dagCbor.code, await sha256.digest(data)).toString(), data }
}

describe('the ipfs CLI with the proxy as its API', () => {
  it('logs its listen address', () => {
    expect(peer.log).toContain(`IPFS Proxy: /ip4/127.0.0.1/tcp/${peer.setup.ports.proxy} -> ${kubo.api}`)
  })

  it('adds to the cluster', async () => {
    const cid = await ipfs('add', '--quieter', await file('added'))
    expect(await pinset()).toContain(cid)
    expect(await ipfs('cat', cid)).toBe('added')
  })

  it('produces the same CIDs as plain IPFS', async () => {
    const path = await file('the same')
    for (const flags of [['--wrap-with-directory'], ['--hash=blake2b-256'], ['--raw-leaves', '--cid-base=base36']]) {
      const alone = await kubo.ipfs('add', '--pin=false', ...flags, path)
      expect(await ipfs('add', '--pin-name=x', ...flags, path)).toBe(alone)
    }
    const folder = join(one.cluster.folder, 'folder')
    await mkdir(join(folder, 'below'), { recursive: true })
    await writeFile(join(folder, 'below', 'a file.txt'), 'below')
    for (const flags of [['--recursive'], ['--recursive', '--wrap-with-directory', path]]) {
      expect(await ipfs('add', ...flags, folder)).toBe(await kubo.ipfs('add', '--pin=false', ...flags, folder))
    }
    await expect(ipfs('add', '--to-files=/', path)).rejects.toThrow('to-files is not supported')
  })

  it('pins, lists, updates and unpins in the cluster', async () => {
    const one = await kubo.ipfs('add', '--quieter', '--pin=false', await file('one'))
    const two = await kubo.ipfs('add', '--quieter', '--pin=false', await file('two'))
    await ipfs('pin', 'add', one)
    expect(await pinset()).toContain(one)
    expect(await ipfs('pin', 'ls', '--quiet')).toContain(one)
    expect(await ipfs('pin', 'ls', one)).toBe(`${one} recursive`)
    await ipfs('pin', 'update', one, two)
    expect(await pinset()).toContain(two)
    expect(await pinset()).not.toContain(one)
    await expect(ipfs('pin', 'ls', one)).rejects.toThrow(`path '${one}' is not pinned`)
    await ipfs('pin', 'rm', two)
    expect(await pinset()).not.toContain(two)
  })

  it('honours flags', async () => {
    const cids = await Promise.all(
      ['a', 'b', 'c'].map(async (text) => kubo.ipfs('add', '--quieter', '--pin=false', await file(text))),
    )
    const [a = '', b = '', c = ''] = cids
    expect(await ipfs('pin', 'add', '--name=both', a, b)).toBe(`pinned ${a} recursively\npinned ${b} recursively`)
    expect(await ipfs('pin', 'add', '--recursive=false', c)).toBe(`pinned ${c} directly`)
    expect(await ipfs('pin', 'ls', '--type=direct')).toBe(`${c} direct`)
    expect(await ipfs('pin', 'ls', '--names', '--stream', a, b)).toBe(`${a} recursive both\n${b} recursive both`)
    await expect(ipfs('pin', 'rm', '--recursive=false', a)).rejects.toThrow(`${a} is pinned recursively`)
    await expect(ipfs('pin', 'ls', '--type=indirect')).rejects.toThrow('type cannot be "indirect"')
    expect(await ipfs('pin', 'rm', ...cids)).toBe(cids.map((cid) => `unpinned ${cid}`).join('\n'))
    expect(await pinset()).not.toEqual(expect.arrayContaining([a]))
    await expect(ipfs('pin', 'rm', a)).rejects.toThrow('not pinned or pinned indirectly')
  })

  it('pins the blocks and DAG nodes that it puts', async () => {
    const block = await ipfs('block', 'put', '--pin', await file('block'))
    expect(await pinset()).toContain(block)
    await ipfs('pin', 'rm', block)
    await eventually(async () => expect(await kubo.ipfs('pin', 'ls', '--quiet')).not.toContain(block))
    const node = await ipfs('dag', 'put', '--pin', '--input-codec=json', await file('{}'))
    expect(await pinset()).toContain(node)
  })

  it('pins the root of an imported CAR once its DAG is complete', async () => {
    const child = await blockOf('child')
    const root = await blockOf([CID.parse(child.cid)])
    const [first, second] = [join(one.cluster.folder, '1.car'), join(one.cluster.folder, '2.car')]
    await writeFile(first, carOf([root]))
    await writeFile(second, carOf([child]))
    await expect(ipfs('dag', 'import', first)).rejects.toThrow('FAILED')
    expect(await pinset()).not.toContain(root.cid)
    expect(await ipfs('dag', 'import', '--stats', first, second)).toMatch(/success\n.*success\nImported 2 blocks/)
    expect(await pinset()).toEqual(expect.arrayContaining([root.cid, child.cid]))
  })

  it('forwards all other commands to the daemon', async () => {
    expect(await ipfs('version', '--number')).toBe(await kubo.ipfs('version', '--number'))
    expect(await ipfs('repo', 'stat')).toMatch(/NumObjects: +[1-9].*RepoPath: +\/.*Version: +fs-repo@/s)
    expect(await ipfs('repo', 'gc', '--quiet')).toMatch(/\w+/)
    expect(await ipfs('files', 'ls', '/')).toBe('')
  })
})

it('serves the connector of another cluster, which leaves existing pins as they are', async () => {
  const config = ipfsHttpConfig.parse({ node_multiaddress: `/ip4/127.0.0.1/tcp/${peer.setup.ports.proxy}` })
  const connector = new KuboConnector({ config })
  onTestFinished(() => connector.stop())
  const old = await ipfs('add', '--quieter', '--pin-name=mine', await file('old'))
  const next = await kubo.ipfs('add', '--quieter', '--pin=false', await file('next'))
  await connector.pinLocal([old, next])
  expect(await pinset()).toContain(next)
  expect(await ipfs('pin', 'ls', '--names', old)).toBe(`${old} recursive mine`)
  await connector.unpin(next)
  expect(await pinset()).not.toContain(next)
})
