import { Flags, runCommand } from '@cluster/cli'
import { OVERVIEW } from '@cluster/rest-api/harness'
import { FAKE_PEER_ID } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { BaseCommand } from '../src/plugin.ts'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

describe('--json', () => {
  it.each(['id', 'version', 'pin ls', `pin add --no-status ${A}`, 'context ls'])(
    'before or after %s is --enc json',
    async (line) => {
      const { host } = await startCluster()
      const run = (text: string) => runProgram(['-l', host, ...text.split(' ')])
      await run(`pin add --no-status ${A}`)
      const expected = await run(`--enc json ${line}`)
      expect(JSON.parse(expected.stdout)).toBeTypeOf('object')
      for (const text of [`--json ${line}`, `${line} --json`, `--enc JSON ${line} --json`])
        expect(await run(text)).toEqual(expected)
      expect(await run(`--json ${line} --json=false`)).toEqual(await run(line))
    },
  )

  it.each(['id', 'context ls', 'plugins ls'])('is refused with --enc text in %s', async (line) => {
    const { host } = await startCluster()
    expect(await runProgram(['-l', host, '--enc', 'text', ...line.split(' '), '--json'])).toEqual({
      code: 1,
      stdout: '',
      stderr: 'error : --json and --enc text cannot be combined. Fix: omit one of them\n',
    })
  })

  it('prints the URL of the dashboard as an object', async () => {
    const { api, host } = await startCluster()
    const url = 'http://127.0.0.1:1/ui/'
    const peers = OVERVIEW.peers.map((peer) => ({ ...peer, peer: FAKE_PEER_ID, dashboards: [url] }))
    Object.assign(api, { overview: async () => ({ ...OVERVIEW, peers }) })
    expect(JSON.parse((await runProgram(['-l', host, 'dashboard', '--json'])).stdout)).toEqual({ url })
  })

  it("sets the encoding of a plugin's command, unless that has a --json of its own", async () => {
    class Plain extends BaseCommand {
      async run(): Promise<unknown> {
        return (await this.parse()).flags
      }
    }
    class Own extends Plain {
      static override flags = { json: Flags.string() }
    }
    const program = { name: 'ctl', version: '1.0.0', oclif: { bin: 'ctl' } }
    expect(await runCommand(Plain, ['--json'], program)).toMatchObject({ encoding: 'json' })
    expect(await runCommand(Own, ['--json', '{}'], program)).toMatchObject({ encoding: 'text', json: '{}' })
  })
})
