import { helpText } from '@cluster/cli'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { COMMANDS } from '../src/commands/index.ts'
import { main as follow } from '../src/follow/program.ts'
import { PROGRAM } from '../src/program.ts'

const help = (topic?: string) => helpText({ ...PROGRAM, version: '1.2.3' }, topic)

describe('help', () => {
  it("has Go's headings and lists all commands", () => {
    const text = help()
    for (const heading of ['NAME', 'USAGE', 'VERSION', 'DESCRIPTION', 'COMMANDS', 'GLOBAL OPTIONS']) {
      expect(text).toContain(`${heading}:\n`)
    }
    for (const name of ['init', 'daemon', 'state', 'doctor', 'version', 'help, h']) {
      expect(text).toMatch(new RegExp(`^ {5}${name} `, 'm'))
    }
    expect(text).toContain('   1.2.3\n')
  })

  it.each(['state', ...Object.keys(COMMANDS)])('for %s has a summary and fits in 120 columns', (id) => {
    const text = help(id)
    expect(text).toContain(`ipfs-cluster-service ${id.replaceAll(':', ' ')} - `)
    expect(Math.max(...`${help()}${text}`.split('\n').map((line) => line.length))).toBeLessThanOrEqual(120)
  })

  it('has a group for every built-in command, also in ipfs-cluster-follow', async () => {
    const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
    onTestFinished(() => write.mockRestore())
    await follow(['help'])
    for (const text of [help(), String(write.mock.lastCall?.[0])]) {
      expect(text).toContain('   Set up this program:\n')
      expect(text).not.toContain('From plugins')
    }
  })

  it('for a command lists its flags with short names and defaults', () => {
    const text = help('init')
    expect(text).toContain('--custom-secret, -s')
    expect(text).toContain('(default: "raft")')
    expect(text).toContain('[http-source-url]')
    expect(help('daemon')).not.toContain('--leave')
  })
})
