import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { needs } from '@cluster/testkit'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

const HAS_SCRIPT = /util-linux/.test(spawnSync('script', ['--version'], { encoding: 'utf8' }).stdout ?? '')

const [SAVED, LATER] = [cidOf('in the backup'), cidOf('not in the backup')]
let cluster: TestCluster
let peer: Peer
let file: string
let restore: string

beforeAll(async () => {
  cluster = await TestCluster.create()
  peer = await cluster.addPeer()
  peer.start()
  await peer.ready()
  await pin(peer, SAVED)
  file = join(cluster.folder, 'pins.backup')
  await peer.ctlOk('backup', file)
  restore = `'${CTL}' --host ${peer.restUrl} restore --remove`
})
afterAll(() => cluster[Symbol.asyncDispose]())
beforeEach(() => pin(peer, LATER))

it.each([
  ['a pipe', () => `${restore} <(cat '${file}')`],
  ['stdin, with CRLF', () => `awk '{ printf "%s\\r\\n", $0 }' '${file}' | ${restore} -`],
])('a script restores from %s without a prompt', async (_, line) => {
  expect(await runCommand('bash', ['-c', line()])).toMatchObject({ code: 0, stderr: '' })
  await expectPins(peer, [SAVED])
})

/** Runs a shell command on a pseudo-terminal and types the answer at the prompt. */
async function onTerminal(line: string, answer: string) {
  const child = spawn('script', ['--quiet', '--return', '--command', line, '/dev/null'], { timeout: 30_000 })
  let screen = ''
  child.stdout.setEncoding('utf8').on('data', (text) => {
    screen += text
    if (screen.endsWith('[y/N] ')) child.stdin.write(`${answer}\n`)
  })
  const [code] = await once(child, 'close')
  return { code, screen }
}

describe.each([
  ['a file', () => `${restore} '${file}'`],
  ['stdin', () => `cat '${file}' | ${restore} -`],
])('on a terminal, a restore from %s', needs('`script` from util-linux', HAS_SCRIPT), (_, line) => {
  it('removes pins only after confirmation', async () => {
    const declined = await onTerminal(line(), '')
    expect(declined).toEqual({ code: 1, screen: expect.stringContaining(`remove ${LATER}`) })
    await expectPins(peer, [SAVED, LATER])
    expect(await onTerminal(line(), 'y')).toEqual({ code: 0, screen: expect.stringContaining('Remove 1 pin? [y/N]') })
    await expectPins(peer, [SAVED])
  })
})
