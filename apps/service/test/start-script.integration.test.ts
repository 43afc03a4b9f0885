import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

/**
 * A script that imitates a newer Node version. It fails if it is given one of the flags, and otherwise prints its
 * arguments.
 */
const NODE = `#!/bin/sh
case "$*" in *--no-allocation-site-pretenuring*) exit 9 ;; esac
echo "$@"
`

it('the system Node only gets the flags that it supports', () => {
  const folder = mkdtempSync(join(tmpdir(), 'start-script-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const script = join(folder, 'service')
  copyFileSync(join(import.meta.dirname, '../bin/ipfs-cluster-service'), script)
  writeFileSync(join(folder, 'node'), NODE, { mode: 0o755 })
  const env = { PATH: `${folder}${delimiter}${process.env.PATH}` }
  const words = execFileSync('sh', [script, 'daemon'], { env, encoding: 'utf8' }).trim().split(' ')
  expect(words).toContain('--max-semi-space-size=8')
  expect(words).not.toContain('--no-allocation-site-pretenuring')
  expect(words.slice(-2)).toEqual([`${script}.cjs`, 'daemon'])
})
