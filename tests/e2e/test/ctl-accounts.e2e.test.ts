import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'

let cluster: TestCluster

/** Returns a function that runs command lines through a peer, with the given variables. */
function clientOf({ restUrl }: Peer, env: Record<string, string>) {
  const run = (line: string, stdin = '') =>
    runCommand(CTL, ['--host', restUrl, '--force-http', ...line.split(' ')], { env, stdin, cwd: cluster.folder })
  const ok = async (line: string, stdin = '') => {
    const { code, stdout, stderr } = await run(line, stdin)
    expect(code, `${line}: ${stdout}${stderr}`).toBe(0)
    return stdout.trim()
  }
  return Object.assign(ok, { run })
}

type Client = ReturnType<typeof clientOf>
let admin: Client
/** Creates a token, and returns a client that uses it through the other peer. */
let withToken: (words: string, creator?: Client) => Promise<Client>

beforeAll(async () => {
  cluster = await TestCluster.create()
  const [first, second] = await cluster.addPeers(2)
  if (!first || !second) throw new Error('expected two peers')
  await first.configure({ 'api.restapi.basic_auth_credentials': { root: 'password' } })
  await cluster.startFixed()
  admin = clientOf(first, { CLUSTER_CREDENTIALS: 'root:password' })
  withToken = async (words, creator = admin) =>
    clientOf(second, { IPFS_CLUSTER_TOKEN: await creator(`tokens create ${words}`) })
  expect((await admin.run('accounts create alice')).stderr).toContain('anonymous access has ended')
})
afterAll(() => cluster[Symbol.asyncDispose]())

async function upload(client: Client, text: string, flags = '--wait'): Promise<string> {
  const name = cidOf(text)
  await writeFile(join(cluster.folder, name), text)
  return client(`add -Q --cid-version 1 ${flags} ${name}`)
}
/** Content that any account may pin by its CID, like that from the IPFS network. */
async function publicContent(text: string): Promise<string> {
  const cid = await upload(admin, text)
  await admin(`pin edit ${cid} --metadata pin-search=always`)
  return cid
}
const undoIn = (text: string): string => /undo \w+/.exec(text)?.[0] ?? 'no undo'

it('an account adds, reads, unpins and undoes with its token, until that is revoked', async () => {
  const alice = await withToken('alice --expire-in 90d --label laptop')
  const cid = await upload(alice, 'notes')
  expect(await alice(`cat ${cid}`)).toBe('notes')
  expect(await alice(`status --wait ${cid}`)).toContain(': PINNED')
  expect(await alice(`pin rm --wait ${cid}`)).toContain(': UNPINNED')
  const [operation] = (await alice('history')).split(' ')
  expect(await alice(`undo ${operation}`)).toMatch(/1 (pin restored|added)/)
  expect(await alice('pin ls')).toContain(cid)
  expect(await alice('pin rm -', `${cid}\n`)).toContain('1 unpinned, 0 failed')
  const [, id] = /Token: (\w+) \| alice \| laptop \| ACTIVE/.exec(await alice('accounts show')) ?? []
  expect(await admin(`tokens revoke ${id}`)).toContain('REVOKED')
  await expect.poll(async () => (await alice.run('pin ls')).stdout, { timeout: 10_000 }).toContain('was revoked')
})

it('an account creates narrower tokens, sees their last use, and revokes them', async () => {
  const owner = await withToken('alice --scopes read,add --expire-in 2d')
  const reader = await withToken('--scopes read --expire-in 1h --label reader', owner)
  await owner('tokens create --label same')
  await owner('tokens create --upload --max-bytes 10MB --label page')
  for (const wider of ['--scopes pin', '--expire-in 3d'])
    expect(await owner.run(`tokens create ${wider}`), wider).toMatchObject({ code: 2, stdout: '' })
  const [id] = (await reader('tokens ls')).split(' ')
  const listed = await owner('tokens ls')
  expect(listed).toMatch(/reader \| ACTIVE \| Scopes: read \| .* Last used: \d{4}-.* Parent: \w+$/m)
  expect(listed).toMatch(/same \| ACTIVE \| Scopes: read,add \| .* Last used: - /)
  expect(listed).toContain('page | ACTIVE | Upload: up to 10 MB')
  expect(await owner(`tokens revoke ${id}`)).toContain('reader | REVOKED')
  expect((await reader.run('pin ls')).stdout).toContain('was revoked')
})

it('a suspended account is told so, is marked in lists, and has its pins when it is resumed', async () => {
  await admin('accounts create late --max-pins 5')
  const late = await withToken('late')
  const cid = await upload(late, 'invoice')
  expect(await admin('accounts suspend late')).toContain('SUSPENDED since')
  await expect
    .poll(() => late.run('pin ls'), { timeout: 10_000 })
    .toMatchObject({
      code: 2,
      stdout: expect.stringContaining('account "late" is suspended'),
      stderr: expect.stringContaining('ask an administrator'),
    })
  expect(await admin('accounts ls --csv')).toMatch(/^account,.*\r\n"late","[^"]+Z","[^"]+Z",1,7,0,0,1,0,5,,,/s)
  expect(await admin('accounts resume late')).not.toContain('SUSPENDED')
  expect(await late(`cat ${cid}`)).toBe('invoice')
  expect(await late.run('accounts ls --csv')).toMatchObject({ code: 2, stdout: '' })
})

it('a token without the scope read writes, but refuses to start what it cannot finish', async () => {
  expect(await admin.run('accounts create ci')).toMatchObject({ code: 0, stderr: '' })
  const cid = await upload(await withToken('ci --scopes add'), 'build', '--name build')
  const pinner = await withToken('ci --scopes pin')
  expect(await pinner(`pin add --name renamed ${cid}`)).toContain(`${cid} |  | PIN`)
  expect(await admin(`--account ci pin ls ${cid}`)).toContain(`${cid} | build | PIN`)
  expect(await pinner.run(`pin add --wait ${cidOf('other')}`)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('needs a token with the scope "read"'),
  })
  expect(await admin('--account ci requests ls --count')).toBe('1')
  expect(await admin.run('tokens create nobody')).toMatchObject({ code: 2, stdout: '' })
})

it('--wait fails with the quota that a pin exceeds, and an import keeps to the rate', async () => {
  const cid = await publicContent('x'.repeat(2_000))
  await admin('accounts create small --max-bytes 1kB --max-rate 10')
  const small = await withToken('small')
  for (const line of [`pin add --wait ${cid}`, `status --wait ${cid}`])
    expect(await small.run(line), line).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Cause: quota exceeded'),
    })
  expect(await small('requests ls')).toMatch(/FAILED: .* Final: yes$/)
  await admin('accounts update small --max-bytes unlimited')
  expect(await small('pin import -', `${cid}\n`)).toContain('1 pinned')
  await small(`status --wait ${cid}`)
  const pins = Array.from({ length: 25 }, (_, n) => ({ cid: cidOf(`${n}`), allocations: [cluster.peers[0]?.id] }))
  expect(await small('pin import -', JSON.stringify(pins))).toContain('25 pinned, 0 unchanged, 0 failed')
  await admin('accounts rm --force small')
})

it('a named pin keeps its newest versions, separately for each account', async () => {
  const [one, two, three] = await Promise.all(['1', '2', '3'].map((text) => publicContent(`site ${text}`)))
  const alice = await withToken('alice')
  await admin(`pin set site ${one}`)
  for (const cid of [one, two, three]) expect(await alice(`pin set site ${cid} --keep 2 --wait`)).toContain('PINNED')
  expect([await alice('pin get site'), await admin('pin get site')]).toEqual([three, one])
  await expect.poll(() => alice('pin versions -q site'), { timeout: 10_000 }).toBe(`${three}\n${two}`)
})

it("an administrator's commands leave requests alone, and restore a removed account", async () => {
  await admin('accounts create bob')
  const cid = await upload(admin, 'shared')
  await admin(`--account bob pin add ${cid}`)
  expect(await admin(`pin ls ${cid}`)).toMatch(/Metadata: no .* Also requested by: bob$/)
  expect(await admin.run(`pin rm --wait ${cid}`)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('stays pinned for the requests of accounts (bob)'),
  })
  await admin(`pin add ${cid}`)
  expect((await admin.run('pin rm -', `${cid}\n`)).stderr).toContain('1 removed pin, so it stays pinned')
  expect(await admin.run('pin rm -', `${cid}\n`)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('1 failed'),
  })
  await admin('backup pins.backup')
  expect(await admin.run('pin import --mirror pins.backup')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/ 0 pinned, \d+ unchanged, 0 failed/),
    stderr: expect.stringContaining('restore --merge" brings them back'),
  })
  expect((await admin.run('accounts rm bob')).stderr).toContain('add --force')
  const removal = await admin('accounts rm --force bob')
  expect(await admin('restore --dry-run pins.backup')).toMatch(/^add +account bob\n[\s\S]*\(request of bob\)/m)
  expect(await admin(undoIn(removal))).toContain('Accounts: 1 added\nPin requests: 1 added')
  const [id] = (await admin(`requests ls --cid ${cid}`)).split(' ')
  expect(await admin(`requests rm ${id}`)).toContain(cid)
  expect(await admin('accounts ls')).toContain('bob | Pins: 0 of unlimited')
})

it('pin add --wait reports the outcome of its own mode', async () => {
  const cid = await upload(admin, 'x'.repeat(600_000))
  await admin('accounts create modes --max-bytes 1000')
  const pin = async (mode: string) => (await admin.run(`--account modes pin add --wait --mode ${mode} ${cid}`)).code
  expect([await pin('direct'), await pin('recursive'), await pin('direct')]).toEqual([0, 1, 0])
})

it('removing an upload leaves the named pin that it was deployed as, and says so', async () => {
  await admin('accounts create deployer')
  const deployer = await withToken('deployer')
  const cid = await upload(deployer, 'release')
  await deployer(`pin set site ${cid} --wait`)
  expect(await deployer.run(`pin rm --wait ${cid}`)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('"site"'),
  })
  await deployer(`pin add ${cid}`)
  expect(await deployer.run('pin rm -', `${cid}\n`)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('stays pinned'),
  })
  expect(await deployer('pin rm -', `${cid}\n`)).toContain('1 already unpinned')
  expect(await deployer('pin get site')).toBe(cid)
})

it.each(['', '--account deployer '])(
  '"%sadd --keep" makes versions, which "pin rm" removes as one',
  async (account) => {
    const ctl = (line: string) => admin(`${account}${line}`)
    const add = (text: string, flags: string) => upload(admin, `${text} ${account}`, `${account}--wait ${flags}`)
    const plain = await add('first', '--name diary')
    const shared = await add('second', '--name mine')
    await add('second', '--name diary --keep 2')
    expect(await ctl('pin versions -q diary')).toBe(`${shared}\n${plain}`)
    const newest = await add('third', '--name diary --keep 2')
    expect(await ctl('pin versions -q diary')).toBe(`${newest}\n${shared}\n${plain}`)
    const removal = await ctl('pin rm --yes diary')
    const left = await ctl('pin ls')
    expect([plain, `${shared} | mine`, newest].map((text) => left.includes(text))).toEqual([false, true, false])
    await ctl(undoIn(removal))
    expect(await ctl('pin versions -q diary')).toBe(`${newest}\n${shared}\n${plain}`)
  },
)

it("an account's name returns to content that is added again", async () => {
  const add = (text: string) => admin.run('--account deployer add -Q --name draft -', text)
  for (const text of ['draft 1', 'draft 2', 'draft 1'])
    expect((await add(text)).stderr).not.toContain('still stands for')
  expect((await admin.run('--account deployer cat draft')).stdout).toBe('draft 1')
})
