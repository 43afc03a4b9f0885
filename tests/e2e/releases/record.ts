/** Records the data directories of a release. See README.md. */

import { deepStrictEqual } from 'node:assert'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '@cluster/testkit'
import { ADMIN, WITH_ADMIN } from '../src/accounts.ts'
import { TestCluster } from '../src/cluster.ts'
import { type Programs, runCommand } from '../src/command.ts'
import { enableGateway } from '../src/gateway.ts'
import type { Peer } from '../src/peer.ts'
import { releaseAt } from '../src/releases.ts'
import { DOMAIN, LISTS, list, type Recording, WEBHOOK } from './recording.ts'

const [name = '', commit = '', laterCommit] = process.argv.slice(2)
const HOME = '/home/user'
const isSince = (release: string): boolean => name.localeCompare(release, 'en', { numeric: true }) >= 0

/** A person at one peer, who notes what they have stored. */
class User {
  readonly notes: Omit<Recording, 'lists' | 'stoppedAt'> = {
    files: {},
    removed: [],
    tokens: {},
    pages: {},
    blocked: [],
  }
  readonly peer: Peer
  login = ['--basic-auth', `${ADMIN.user}:${ADMIN.password}`]

  constructor(peer: Peer) {
    this.peer = peer
  }

  async run(line: string): Promise<string> {
    const args = ['--host', this.peer.restUrl, '--force-http', ...this.login, ...line.split(' ')]
    const { code, stdout, stderr } = await runCommand(this.peer.programs.ctl, args, { cwd: HOME, env: { HOME } })
    if (code !== 0) throw new Error(`${line}: ${stdout}${stderr}`)
    return stdout.trim()
  }

  /** Writes files into `folder`, and runs a command that uploads it. Returns the first CID that the command prints. */
  async upload(line: string, folder: string, files: Record<string, string | Buffer>): Promise<string> {
    for (const [path, content] of Object.entries(files)) {
      mkdirSync(dirname(join(HOME, folder, path)), { recursive: true })
      writeFileSync(join(HOME, folder, path), content)
    }
    const output = await this.run(`${line} ${folder}`)
    const [cid] = /\b(Qm\w{44}|baf\w{50,})/.exec(output) ?? []
    const root = cid ?? (await this.run(`pin get ${folder}`))
    for (const [path, content] of Object.entries(files))
      this.notes.files[join(root, path)] = Buffer.from(content).toString('base64')
    return root
  }

  async newToken(account: string, flags: string): Promise<string> {
    return /ipfsc_\S+/.exec(await this.run(`tokens create ${flags} ${account}`))?.[0] ?? ''
  }
}

const ADD = 'add -r -Q --wait'

async function storePins(user: User): Promise<void> {
  const noise = createHash('shake256', { outputLength: 2_500 }).update(name).digest()
  const photos = { 'beach.jpg': noise, 'trip/notes ü.txt': 'day one\n', empty: '' }
  await user.upload(`${ADD} --chunker size-1024 --name photos --metadata year=2026`, 'photos', photos)
  const options = '--cid-version 1 --replication-min 1 --replication-max 2 --expire-in 720h'
  await user.upload(`${ADD} ${options} --name report`, 'report', { 'q1.csv': 'a,b\n1,2\n' })
  const renamed = await user.upload(`${ADD} --name draft`, 'draft', { text: 'renamed later\n' })
  await user.run(`pin add --wait --name final --metadata state=done ${renamed}`)
  await user.run('pin add --wait --mode direct --name direct bafkqabtenfzgky3u')
  const removed = await user.upload(`${ADD} --name mistake`, 'mistake', { text: 'removed, and not yet deleted\n' })
  await user.run(`pin rm ${removed}`)
  user.notes.removed.push(removed)
}

/** What only raft has. */
async function storeAccounts(user: User): Promise<void> {
  await user.run('accounts create --max-pins 20 --max-bytes 1MB tenant')
  await user.run('accounts create former')
  const token = await user.newToken('tenant', '--label laptop --expire-in 720h')
  user.notes.tokens.tenant = token
  if (isSince('1.1.0')) await user.run('accounts suspend former')
  const admin = user.login
  for (const login of [admin, ['--token', token]]) {
    user.login = login
    const whose = login === admin ? 'admin' : 'tenant'
    await user.upload(`${ADD} --name upload --metadata by=${whose}`, whose, { text: `of ${whose}\n` })
    for (const night of [1, 2]) {
      const files = { same: `kept by ${whose}\n`, log: `night ${night}\n` }
      if (isSince('1.3.0')) await user.upload('save', `${whose}-docs`, files)
      else if (isSince('1.2.0')) await user.upload(`${ADD} --name docs --keep 3`, `${whose}-docs`, files)
      else await user.run(`pin set --keep 3 --wait docs ${await user.upload(ADD, `${whose}-docs`, files)}`)
    }
  }
  user.login = admin
  if (!isSince('1.1.0')) return
  for (const edition of [1, 2]) {
    const page = `<h1>edition ${edition}</h1>\n`
    await user.upload('publish --name blog --subdomain blog', 'blog', { 'index.html': page, 'leak.txt': 'leak\n' })
    user.notes.pages[`http://blog.${DOMAIN}/`] = page
  }
  await user.run(`denylist add --reason notice-17 http://blog.${DOMAIN}/leak.txt`)
  user.notes.blocked.push(`http://blog.${DOMAIN}/leak.txt`)
}

async function record(mode: 'raft' | 'crdt', programs: Programs, later: Programs | undefined): Promise<void> {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ programs, ...(mode === 'crdt' && { consensus: mode }) })
  await peer.configure(WITH_ADMIN)
  if (isSince('1.1.0')) {
    await peer.configure({ 'cluster.webhooks': [WEBHOOK] })
    await enableGateway(peer, { serve: undefined, public_url: `http://${DOMAIN}`, domains: [DOMAIN] })
  }
  peer.start()
  await peer.ready()
  const user = new User(peer)
  await storePins(user)
  if (mode === 'raft') await storeAccounts(user)
  await user.run(`peers maintenance --for 12h ${peer.id}`)
  if (isSince('1.1.0')) for (const line of ['moves limit 10MB', 'moves pause']) await user.run(line)
  if (later !== undefined) {
    await peer.stop()
    peer.setup.programs = later
    peer.start()
    await peer.ready()
  }
  // Sizes and the states of requests are recorded in the background.
  const lists = await eventually(
    async () => {
      const before = await listAll(peer)
      await sleep(3_000)
      deepStrictEqual(await listAll(peer), before)
      return before
    },
    { timeoutMs: 60_000 },
  )
  if ((await peer.stop()) !== 0) throw new Error(peer.tail())
  const recording: Recording = { ...user.notes, stoppedAt: Date.now(), lists }
  const { folder } = peer.setup
  writeFileSync(join(folder, 'recording.json'), JSON.stringify(recording, null, 1))
  const archive = join(import.meta.dirname, `${name}-${mode}.tar.gz`)
  const leftOut = ['LOG', 'LOG.old', '*ballast*', 'cluster.lock', 'service.schema.json'].map(
    (pattern) => `--exclude=${pattern}`,
  )
  execFileSync('tar', ['-czf', archive, '--owner=0', '--group=0', '--numeric-owner', ...leftOut, '-C', folder, '.'])
}

/** Leaves out what the release or the mode lacks. */
async function listAll(peer: Peer): Promise<Recording['lists']> {
  const lists: Recording['lists'] = {}
  for (const route of LISTS) {
    const former = route === '/peers/admin-state' && !isSince('1.1.0') ? '/peers/upkeep' : route
    const { status, items } = await list(peer, former)
    if (status === 200) lists[route] = items
  }
  return lists
}

const programs = await releaseAt(commit)
const later = laterCommit === undefined ? undefined : await releaseAt(laterCommit)
for (const mode of later === undefined ? (['raft', 'crdt'] as const) : (['raft'] as const))
  await record(mode, programs, later)
