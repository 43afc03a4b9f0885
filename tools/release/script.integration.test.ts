import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { nodeFlags } from './node-flags.ts'
import { writeScripts } from './script.ts'

it('runs the program matching its invoked name with the bundled Node, even through symlinks', async () => {
  const place = mkdtempSync(join(tmpdir(), 'with spaces '))
  onTestFinished(() => rmSync(place, { recursive: true }))
  writeFileSync(join(place, 'node'), '#!/bin/sh\necho "$@"\n', { mode: 0o755 })
  await mkdir(join(place, 'bin'))
  await mkdir(join(place, 'elsewhere'))
  await writeScripts(join(place, 'node'), place, 'lib/ipfs-cluster')
  symlinkSync(join(place, 'bin/ipfs-cluster-ctl'), join(place, 'elsewhere/ipfs-cluster-ctl'))
  for (const [file, program, flags = '', app = program] of [
    ['bin/ipfs-cluster-service', 'service', `${nodeFlags().join(' ')} `],
    ['bin/ipfs-cluster-follow', 'follow', `${nodeFlags().join(' ')} `, 'service'],
    ['bin/ipfs-cluster-ctl', 'ctl'],
    ['elsewhere/ipfs-cluster-ctl', 'ctl'],
  ] as const)
    expect(execFileSync(join(place, file), ['a b'], { encoding: 'utf8' })).toBe(
      `${flags}${place}/bin/../lib/ipfs-cluster/apps/${app}/bin/ipfs-cluster-${program}.cjs a b\n`,
    )
  const backup = execFileSync(join(place, 'bin/ipfs-cluster-ctl'), ['save', 'folder'], { encoding: 'utf8' })
  expect(backup).toContain(nodeFlags('ctl').join(' '))
})
