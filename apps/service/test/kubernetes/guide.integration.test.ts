import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { documentedScript } from './chart.ts'

it.each([
  [0, 'scaled\n'],
  [2, ''],
])('the pasted commands of kubernetes.md stop a pod only if its peer was removed (exit code %i)', (code, stdout) => {
  const script = `kubectl() { return ${code}; }; helm() { echo scaled; }; ${documentedScript('Removing peers')}`
  expect(spawnSync('sh', ['-c', script], { encoding: 'utf8' })).toMatchObject({ status: code, stdout })
})
