import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'

it('the commands in the README work', async () => {
  const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')
  const block = /```sh\n([\s\S]*?)```/.exec(readme)?.[1] ?? ''
  const { api, host } = await startCluster()
  Object.assign(api, { replicaHealth: async () => ({ underReplicated: 0, unavailable: 0 }) })
  const root = mkdtempSync(join(tmpdir(), 'ctl-readme-'))
  const before = process.cwd()
  process.chdir(root)
  onTestFinished(() => {
    process.chdir(before)
    rmSync(root, { recursive: true })
  })
  mkdirSync('notes')
  writeFileSync('notes/one', 'first')
  writeFileSync('pins.json', '{"cid":"QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg"}\n')

  for (const line of block.trim().split('\n')) {
    const [program, ...args] = line.replace(/ #.*/, '').trim().split(' ')
    expect(program).toBe('ipfs-cluster-ctl')
    expect({ line, ...(await runProgram(['--host', host, ...args])) }).toMatchObject({ line, code: 0, stderr: '' })
  }
  expect(api.adds[0]?.options).toMatchObject({ name: 'notes', recursive: true })
  expect([...api.pinset.values()]).toMatchObject([{ metadata: { a: 'b' }, replicationFactorMin: 1 }])
  expect(readFileSync('graph.dot', 'utf8')).toContain('digraph cluster')
})
