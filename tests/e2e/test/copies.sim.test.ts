import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { request } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { nanosOf } from '@cluster/interface'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ADMIN } from '../src/accounts.ts'
import { ctl, ctlOk } from '../src/outage/ctl.ts'
import { MemoryPeers } from '../src/outage/memory-peers.ts'
import { clientOf, type Member, until } from '../src/outage/peers.ts'

let peers: MemoryPeers
let here: Member
let count = 0

/** Returns a directory with one file, whose content no other has. */
async function newFolder(bytes = 20): Promise<{ name: string; dir: string; file: string }> {
  const name = `folder${++count}`
  const dir = join(peers.folder, name)
  const file = join(dir, 'index.html')
  await mkdir(dir)
  await writeFile(file, Buffer.alloc(bytes, `${name} `))
  return { name, dir, file }
}

const run = (...words: string[]) => peers.run(() => ctl(here, words))
async function passMinutes(minutes: number): Promise<void> {
  for (let i = 0; i < minutes; i++) await peers.run(() => peers.pause(60_000))
}
function postAdd(content: string, query = '') {
  const body = `--x\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\n${content}\r\n--x--\r\n`
  return peers.run(async () => {
    const headers = { 'content-type': 'multipart/form-data; boundary=x' }
    const auth = `${ADMIN.user}:${ADMIN.password}`
    // Node's default agent would open a real socket.
    const createConnection = () => connect({ port: Number(new URL(here.restUrl).port) })
    const sent = request(`${here.restUrl}/add${query}`, { method: 'POST', headers, auth, createConnection })
    const [received] = await once(sent.end(body), 'response')
    return { status: received.statusCode, output: JSON.parse(await text(received)) }
  })
}
const SINGLE = /only one copy is confirmed, on peer0; peer1 has none \(it is full\); peer2 has none \(.+\)\. Fix: /

describe('with one of three peers full, and another without its IPFS node', () => {
  beforeAll(async () => {
    peers = await MemoryPeers.start()
    const [first, second, third] = peers.members
    if (!first || !second || !third) throw new Error('expected three peers')
    here = first
    second.node.fake.repo = { repoSize: 10n ** 12n, storageMax: 10n ** 12n }
    await peers.begin('without its IPFS node', third)
    await peers.run(() => peers.pause(40_000))
  })
  afterAll(() => peers[Symbol.asyncDispose]())

  it.each([
    ['', 20],
    ['--wait', 20],
    ['--local', 20],
    ['--keep=2 --name=kept --wait', 20],
    ['', 2_000_000],
  ])('add %s of %i bytes pins them, and exits with 6, also when it is repeated', async (flags, bytes) => {
    const { file } = await newFolder(bytes)
    for (const _ of ['new', 'repeated']) {
      const { code, stdout, stderr } = await run('add', '-Q', ...flags.split(' ').filter(Boolean), file)
      expect({ code, stderr }).toEqual({ code: 6, stderr: expect.stringMatching(SINGLE) })
      expect((await run('pin', 'ls', stdout.trim())).code).toBe(0)
    }
  })

  it('save and files add exit with 6, and the name stands for their content', async () => {
    const { name, dir, file } = await newFolder()
    for (const words of [
      ['save', '--name', name, dir],
      ['save', '--name', name, dir],
      ['files', 'add', file, `${name}/new`],
    ])
      expect(await run(...words)).toMatchObject({ code: 6, stderr: expect.stringMatching(SINGLE) })
    await peers.run(() => peers.pause(30_000))
    expect((await run('cat', `${name}/new`)).stdout).toContain(name)
  })

  it.each([true, false])('publish exits with 6; with a name: %s', async (isNamed) => {
    const { name, dir } = await newFolder()
    const result = await run('publish', ...(isNamed ? ['--name', name] : []), dir)
    expect(result).toMatchObject({ code: 6, stderr: expect.stringMatching(SINGLE) })
  })

  it('an account gets exit code 6, but no names of peers', async () => {
    await run('accounts', 'create', 'alice')
    const { code, stderr } = await run('--account', 'alice', 'add', (await newFolder()).file)
    expect({ code, stderr }).toEqual({ code: 6, stderr: expect.stringContaining('ask an administrator') })
    expect(stderr).not.toMatch(/peer\d/)
  })

  it('factor 1 exits with 0, and factor 2 fails', async () => {
    const { file } = await newFolder()
    expect((await run('add', '--replication=2', file)).code).toBe(2)
    expect((await run('add', '--replication=1', file)).code).toBe(0)
  })

  it("the client reports the single copy, and Go's route answers as Go does", async () => {
    const client = clientOf(here)
    const outputs = await peers.run(() => Array.fromAsync(client.add('through the client')))
    expect(outputs.at(-1)?.singleCopy).toMatch(SINGLE)

    const { status, output } = await postAdd('from curl')
    expect({ status, keys: Object.keys(output) }).toEqual({ status: 200, keys: ['name', 'cid', 'size', 'allocations'] })
  })

  it('the second copy follows once there is room, and the command then exits with 0', async () => {
    const { file } = await newFolder()
    const cid = (await run('add', '-Q', file)).stdout.trim()
    const second = peers.members[1]
    if (second === undefined) throw new Error('expected three peers')
    second.node.fake.repo = { repoSize: 0n, storageMax: 10n ** 12n }
    await peers.run(() => peers.pause(90_000))
    await peers.run(() => until(peers, async () => expect(await second.holds(cid)).toBe(true)))
    await peers.run(() => ctlOk(here, ['add', file]))
  })
})

it('concurrent uploads of one file through all peers leave a pin with the longest life', async () => {
  await using started = await MemoryPeers.start()
  const clients = started.members.map((member) => clientOf(member))
  for (const [lasting, client] of clients.entries()) {
    const adding = () =>
      clients.map((each, i) =>
        Array.fromAsync(each.add(`race ${lasting}`, i === lasting ? {} : { expireAt: nanosOf(Date.UTC(2100, 0)) })),
      )
    const cid = (await started.run(() => Promise.all(adding())))[0]?.[0]?.cid ?? ''
    await started.run(() => started.pause(2_000))
    expect((await started.run(() => client.allocation(cid))).expireAt).toBeUndefined()
  }
})

it('add exits with 6 if the name that it was given has not taken effect, and POST /add says so', async () => {
  await using started = await MemoryPeers.start()
  peers = started
  here = started.members[0] ?? here
  const { name, file } = await newFolder(8)
  expect((await run('add', '--name=mon', file)).code).toBe(0)
  expect(await run('add', '--name=tue', file)).toMatchObject({
    code: 6,
    stderr: expect.stringMatching(/"tue" has not taken effect.*pin edit.*--keep 1/),
  })
  for (const flags of [[], ['--name=mon', '--expire-in=1h'], ['--name=tue', '--keep=1']])
    expect((await run('add', ...flags, file)).code).toBe(0)
  expect(await postAdd(`${name} `.slice(0, 8), '?name=wed')).toMatchObject({
    status: 200,
    output: { kept_name: 'mon' },
  })
})

it('a backup with a single copy stands for its name again when its holder returns', async () => {
  await using started = await MemoryPeers.start()
  const [holder, ...others] = started.members
  if (holder === undefined) throw new Error('expected three peers')
  peers = started
  here = holder
  const { name, dir, file } = await newFolder()
  expect((await run('save', dir)).code).toBe(0)
  for (const { node } of others) node.fake.repo = { repoSize: 10n ** 12n, storageMax: 10n ** 12n }
  await peers.run(() => peers.pause(40_000))
  await writeFile(file, 'newer')
  expect((await run('save', dir)).code).toBe(6)

  holder.node.fake.away = true
  await passMinutes(5)
  expect((await run('cat', `${name}/index.html`)).stderr).toContain('has failed, so this is the earlier version')
  holder.node.fake.away = false
  await passMinutes(5)
  expect(await run('cat', `${name}/index.html`)).toMatchObject({ code: 0, stdout: 'newer', stderr: '' })
})
