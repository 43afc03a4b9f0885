import { once } from 'node:events'
import { mkdir, mkdtemp, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { SeededRandom } from '@cluster/testkit'
import { expect } from 'vitest'
import { runCommand } from './command.ts'
import type { Peer } from './peer.ts'

/** The size of the file that never changes. */
export const BULK_BYTES = 2 << 20

/** Which ctl program contacts which peer. */
export interface Route {
  readonly ctl: string
  readonly peer: Peer
}

/** The bytes in the pack files of an embedded node. */
export async function packBytes({ setup }: Peer): Promise<number> {
  const packs = (await readdir(setup.folder, { recursive: true })).filter((path) => path.endsWith('.pack'))
  const stats = await Promise.all(packs.map((path) => stat(join(setup.folder, path))))
  return stats.reduce((sum, { size }) => sum + size, 0)
}

/** A user's folder of one large file and one note, which changes each night. */
export class Backup {
  readonly name: string
  /** The CID of each night's version, oldest first. */
  readonly nights: string[] = []
  readonly #home: string
  readonly #login: readonly string[]
  readonly #flags: readonly string[]
  readonly #bulk: Uint8Array

  constructor(name: string, home: string, login: readonly string[], flags: readonly string[], seed: number) {
    this.name = name
    this.#home = home
    this.#login = login
    this.#flags = flags
    this.#bulk = new SeededRandom(seed).bytes(BULK_BYTES)
  }

  /** Saves the next night, and returns the bytes that ctl has sent. Only the first night has the flags. */
  async save(route: Route): Promise<number> {
    const folder = join(this.#home, this.name)
    const isFirst = this.nights.length === 0
    await mkdir(folder, { recursive: true })
    if (isFirst) await writeFile(join(folder, 'bulk'), this.#bulk)
    await writeFile(join(folder, 'note'), `night ${this.nights.length}`)
    const { stdout, sent } = await this.#run(route, 'save', ...(isFirst ? this.#flags : []), folder)
    this.nights.push(stdout.trim())
    return sent
  }

  /** The nights whose versions the cluster lists, oldest first. */
  async kept(route: Route): Promise<number[]> {
    const { stdout } = await this.#run(route, 'pin', 'versions', '-q', this.name)
    const cids = stdout.trim().split('\n')
    return cids.map((cid) => this.nights.indexOf(cid)).reverse()
  }

  async expectRestores(route: Route): Promise<void> {
    for (const night of await this.kept(route)) {
      const to = join(await mkdtemp(join(this.#home, 'restore-')), this.name)
      await this.#run(route, 'get', this.nights[night] ?? '', '-o', to)
      expect((await readdir(to)).sort()).toEqual(['bulk', 'note'])
      expect(await readFile(join(to, 'note'), 'utf8')).toBe(`night ${night}`)
      expect((await readFile(join(to, 'bulk'))).equals(this.#bulk), `${this.name}, night ${night}`).toBe(true)
    }
  }

  async #run({ ctl, peer }: Route, ...args: string[]): Promise<{ stdout: string; sent: number }> {
    let sent = 0
    await using meter = createServer((near) => {
      // ctl reports a broken connection.
      pipeline(near, connect(peer.setup.ports.rest, '127.0.0.1'), near, () => {})
      near.on('data', ({ length }) => {
        sent += length
      })
    })
    await once(meter.listen(0, '127.0.0.1'), 'listening')
    const host = `/ip4/127.0.0.1/tcp/${(meter.address() as AddressInfo).port}`
    const env = { HOME: this.#home, XDG_CACHE_HOME: join(this.#home, '.cache') }
    const { code, stdout, stderr } = await runCommand(ctl, ['--host', host, '-f', ...this.#login, ...args], { env })
    expect(code, `${ctl} ${args.join(' ')} on ${peer.name}: ${stdout}${stderr}`).toBe(0)
    return { stdout, sent }
  }
}
