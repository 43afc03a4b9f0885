import { createHash } from 'node:crypto'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'

const MB = 1_000_000
const contentOf = (seed: string, bytes: number) => createHash('shake256', { outputLength: bytes }).update(seed).digest()

it('a quota of 10 MB holds the nights of a folder of 6 MB, and the oldest and the newest come back', async () => {
  await using cluster = await TestCluster.create()
  const [first, second] = await cluster.addPeers(2)
  if (!first || !second) throw new Error('expected two peers')
  await first.configure({ 'api.restapi.basic_auth_credentials': { root: 'password' } })
  await cluster.startFixed()
  const { folder } = cluster
  const run = (url: string, env: Record<string, string>, line: string) =>
    runCommand(CTL, ['--host', url, '--force-http', ...line.split(' ')], {
      env: { ...env, XDG_CACHE_HOME: join(folder, 'cache') },
      cwd: folder,
    })
  const clientOf = (url: string, env: Record<string, string>) => async (line: string) => {
    const { code, stdout, stderr } = await run(url, env, line)
    expect(code, `${line}: ${stdout}${stderr}`).toBe(0)
    return stdout.trim()
  }
  const admin = clientOf(first.restUrl, { CLUSTER_CREDENTIALS: 'root:password' })
  await admin('accounts create alice --max-bytes 10MB')
  const token = { IPFS_CLUSTER_TOKEN: await admin('tokens create alice') }
  const alice = clientOf(second.restUrl, token)
  const usage = async (): Promise<number> => JSON.parse(await admin('--enc json accounts show alice')).usage.bytes

  await mkdir(join(folder, 'docs/photos'), { recursive: true })
  for (let i = 0; i < 12; i++) await writeFile(join(folder, `docs/photos/${i}`), contentOf(`photo ${i}`, MB / 2))
  const roots: string[] = []
  for (let night = 0; night < 5; night++) {
    await writeFile(join(folder, 'docs/log'), contentOf(`log ${night}`, MB / 2))
    roots.push(await alice('save -Q --keep 4 docs'))
  }
  await expect.poll(usage, { timeout: 20_000 }).toBeLessThan(8.1 * MB)
  expect(await usage()).toBeGreaterThan(8 * MB)

  await writeFile(join(folder, 'docs/video'), contentOf('video', 3 * MB))
  const refused = await run(second.restUrl, token, 'save docs')
  expect([refused.code === 0, refused.stdout + refused.stderr]).toEqual([
    false,
    expect.stringContaining('quota exceeded'),
  ])

  for (const night of [1, 4]) {
    await alice(`get ${roots[night]} -o night-${night}`)
    const restored = (path: string) => readFile(join(folder, `night-${night}`, path))
    expect((await restored('log')).equals(contentOf(`log ${night}`, MB / 2))).toBe(true)
    for (let i = 0; i < 12; i++)
      expect((await restored(`photos/${i}`)).equals(contentOf(`photo ${i}`, MB / 2))).toBe(true)
  }
})
