import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Peer } from '../src/peer.ts'
import { Client, type ClientOptions } from './client.ts'
import type { Login, Question, Recording, View } from './recording.ts'

export const HOME = '/home/user'
/** Those who have backups, sites and links. */
export const LOGINS: readonly Login[] = ['admin', 'tenant']
/** The administrators can have no S3 key. */
export const BUCKET_OWNERS: readonly Login[] = ['tenant', 'studio']
export const ADD = 'add -r -Q --wait'

type Files = Record<string, string | Buffer>

/** A person at one peer of a release, who notes what they have stored. */
export class User {
  readonly notes: Required<Omit<Recording, 'lists' | 'stoppedAt' | 'views'>> = {
    files: {},
    removed: [],
    tokens: {},
    pages: {},
    blocked: [],
    s3Keys: {},
    reversals: [],
    uploads: [],
    backups: [],
    followed: [],
    expiring: [],
  }
  /** What to ask the release once everything is stored. */
  readonly questions: Question[] = []
  readonly client: Client

  constructor(peer: Peer, ports: ClientOptions['ports']) {
    this.client = new Client({ peer, ports, credentials: this.notes, home: HOME })
  }

  run(as: Login, line: string): Promise<string> {
    return this.client.ctl(as, line)
  }

  write(folder: string, files: Files): void {
    for (const [path, content] of Object.entries(files)) {
      mkdirSync(dirname(join(HOME, folder, path)), { recursive: true })
      writeFileSync(join(HOME, folder, path), content)
    }
  }

  /** Writes files into `folder`, and runs a command that uploads it. Returns the root. */
  async upload(as: Login, line: string, folder: string, files: Files, expectedCode = 0): Promise<string> {
    this.write(folder, files)
    const output = await this.client.ctl(as, `${line} ${folder}`, expectedCode)
    // For a site, ctl prints only the URL.
    const root = /\b(Qm\w{44}|baf\w{50,})/.exec(output)?.[0] ?? (await this.run(as, `pin get ${folder}`))
    for (const [path, content] of Object.entries(files))
      this.notes.files[join(root, path)] = Buffer.from(content).toString('base64')
    return root
  }

  /** Drops the files of versions that newer ones have displaced. */
  forget(roots: readonly string[]): void {
    for (const path of Object.keys(this.notes.files))
      if (roots.some((root) => path.startsWith(root))) delete this.notes.files[path]
  }

  async view(questions: readonly Question[]): Promise<View[]> {
    const views: View[] = []
    for (const question of questions) views.push({ question, answer: await this.client.ask(question) })
    return views
  }

  /** Call this before a change that the command `ctl` reverts. That command must bring the present answers back. */
  async noteReversal(as: Login, ctl: string, questions: readonly Question[]): Promise<void> {
    this.notes.reversals.push({ as, ctl, views: await this.view(questions) })
  }
}
