import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { ctl, ctlOk } from './ctl.ts'
import { clientOf, type Member, type Outage, type ThreePeers, until } from './peers.ts'
import type { Kind, Row } from './row.ts'
import { TABLE } from './table.ts'
import { SteadyUploads } from './uploads.ts'

/** The variables of row.ts. */
type Variables = Record<string, string>

interface Scene {
  readonly peers: ThreePeers
  readonly kind: Kind
  readonly outage: Outage
  readonly here: Member
  readonly other: Member
  readonly absent: Member
  readonly variables: Variables
}

/**
 * The most virtual time that a command may take if it works. It must not wait for the metrics of the absent peer to
 * expire. Each call to an unreachable peer takes 5 s to fail.
 */
const STALL_MS: Readonly<Record<Outage, number>> = {
  stopped: 10_000,
  unreachable: 25_000,
  'without its IPFS node': 10_000,
}
/** Timeouts add up to many virtual minutes, in which the uploads cost most of the CPU. */
const MEMORY_INTERVAL_MS = 1_500

/** Defines a test for each row of the table, on one cluster whose leader has the outage. */
export function testTable(outage: Outage, start: () => Promise<ThreePeers>, kind: Kind): void {
  let peers: ThreePeers
  let uploads: SteadyUploads
  let scene: Scene

  beforeAll(async () => {
    peers = await start()
    uploads = new SteadyUploads(peers, kind === 'in memory' ? MEMORY_INTERVAL_MS : undefined)
    await peers.run(async () => {
      scene = { ...(await rolesAndPins(peers)), peers, kind, outage }
      await uploads.useOnly([scene.here, scene.other])
      uploads.start(2)
      await uploads.next(2)
      await peers.begin(outage, scene.absent)
      // An earlier start would leave an unknown number of last replicas on the absent peer, which decides many rows.
      uploads.start(1)
    })
  })
  afterAll(async () => {
    await using _ = peers
    await peers.run(() => uploads.stop())
  })

  const rows = Object.values(TABLE).flat()
  for (const [index, row] of rows.entries()) {
    if ((row.only ?? kind) !== kind || row.during?.includes(outage) === false) continue
    const need = (row.needsPeer?.outages?.includes(outage) ?? true) ? row.needsPeer : undefined
    it(`${row.line} ${need ? `needs that peer: ${need.why}` : 'works'}`, () => {
      uploads.during = row.line
      return peers.run(() => runRow(scene, { ...row, needsPeer: need }, `row${index}x`))
    })
  }

  it('no upload has failed meanwhile, or was acknowledged with fewer replicas than its factor', async () => {
    await peers.run(() => uploads.stop())
    expect(uploads.faults).toEqual([])
    expect(new Set(uploads.acknowledged.values())).toEqual(new Set([1, 2]))
  })
}

/** Chooses the roles of the peers, and adds the older pins. */
async function rolesAndPins(peers: ThreePeers): Promise<Omit<Scene, 'peers' | 'kind' | 'outage'>> {
  const states = await Promise.all(peers.members.map((member) => clientOf(member).ready()))
  const absent = peers.members.find((_, i) => states[i]?.role === 'leader')
  const [here, other] = peers.members.filter((member) => member !== absent)
  if (!absent || !here || !other) throw new Error('expected a leader and two followers')
  const variables: Variables = {}
  for (const [key, { id, name }] of Object.entries({ ABSENT: absent, HERE: here, OTHER: other }))
    Object.assign(variables, { [key]: name, [`${key}_ID`]: id })
  const twice = ['--replication=2', `--allocations=${absent.id},${other.id}`]
  const flags = {
    EVERYWHERE: [],
    TWICE: twice,
    TWICE_MORE: twice,
    ONCE: ['--replication=1', `--allocations=${absent.id}`],
  }
  for (const [key, own] of Object.entries(flags)) {
    const file = join(peers.folder, key)
    await writeFile(file, key)
    variables[key] = firstWord(await ctlOk(here, ['add', '-Q', '--wait', ...own, file]))
  }
  return { here, other, absent, variables }
}

async function variablesOf({ peers, variables }: Scene, name: string): Promise<Variables> {
  const [FILE = '', DIR = '', OUT = ''] = ['file', 'dir', 'out'].map((kind) => join(peers.folder, `${name}.${kind}`))
  await mkdir(DIR)
  for (const file of [FILE, join(DIR, 'index.html')]) await writeFile(file, name)
  const REMOTE = peers.provide?.(`remote ${name}`)
  return { ...variables, NAME: name, FILE, DIR, OUT, ...(REMOTE && { REMOTE }) }
}

const firstWord = (text: string): string => text.trim().split(/\s/)[0] ?? ''

async function runRow(scene: Scene, row: Row, name: string): Promise<void> {
  const { peers, kind, outage, here, other, absent } = scene
  const variables = await variablesOf(scene, name)
  const expand = (text: string) =>
    text.replace(/\$([A-Z_]+)/g, (_, key: string) => variables[key] ?? expect.unreachable(`$${key} is not set`))
  const wordsOf = (line: string) => line.split(' ').map(expand)
  const patternOf = (text: string) => new RegExp(expand(text).split('*').map(escapeRegExp).join('.*'))
  const expectTexts = (output: string, texts: Row['prints'] = []) => {
    for (const text of [texts].flat()) expect(output).toMatch(patternOf(text))
  }

  for (const step of row.given ?? []) {
    const [, key, line = ''] = /^(?:([A-Z]+)=)?(.*)$/.exec(step) ?? []
    const stdout = await ctlOk(here, wordsOf(line))
    if (key !== undefined) variables[key] = firstWord(stdout)
  }
  if (row.hasObject) await peers.putObject?.(other, name, { bucket: 'photos', key: 'a/b' }, name)
  if (row.input !== undefined) await writeFile(expand('$OUT'), expand(row.input))
  try {
    const startedAt = peers.now()
    const { code, stdout, stderr } = await ctl(here, wordsOf(row.line))
    const output = stdout + stderr
    expect([row.needsPeer?.code ?? row.verdict ?? 0].flat(), output).toContain(code)
    variables.OUTPUT = firstWord(stdout)
    expectTexts(output, row.prints)
    if (row.needsPeer) return expect(output).toMatch(new RegExp(`${absent.name}|${absent.id}`))
    if (kind === 'in memory') expect(peers.now() - startedAt, 'its duration').toBeLessThan(STALL_MS[outage])
    if (row.writes !== undefined) expectTexts(await readFile(expand('$OUT'), 'utf8'), row.writes)
    const { effect } = row
    if (effect === undefined) return
    await until(peers, async () => {
      const shown = await ctlOk(effect.isLocal ? here : other, wordsOf(effect.line))
      if ('prints' in effect) expectTexts(shown, effect.prints)
      else expect(shown).not.toMatch(patternOf(effect.lacks))
    })
  } finally {
    for (const line of row.after ?? []) await ctlOk(here, wordsOf(line))
  }
}

const escapeRegExp = (text: string): string => text.replace(/\W/g, '\\$&')
