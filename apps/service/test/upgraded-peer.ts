import { mkdirSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { findingLine } from '../src/doctor/finding.ts'
import { upgradeFindings } from '../src/upgrade/run-check.ts'
import { changed, goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

/** The directory of a peer that `version` has used. `lines` returns what `upgrade-check` says about a subject. */
export function upgradedPeer(settings: Parameters<typeof changed>[0], version = '1.3.0') {
  const folder = temporaryFolder()
  const write = (name: string, text = '', seconds = 1_000) => {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text, { mode: 0o600 })
    utimesSync(join(folder, name), seconds, seconds)
  }
  const mode = 'consensus' in settings ? 'crdt' : 'raft'
  write('service.json', JSON.stringify(changed(settings)))
  write('identity.json', goldenText('identity.json'))
  // A crdt peer that has a ledger but no DAG has lost its data.
  write(mode === 'raft' ? 'raft/pinned/CURRENT' : 'crdt/synced')
  write(`${mode}.format`, JSON.stringify({ format: mode === 'raft' ? 3 : 1, version }))
  async function lines(wanted: string, env = {}) {
    const findings = await Array.fromAsync(upgradeFindings({ folder, force: false, logger: new MemoryLogger(), env }))
    return findings.filter(({ subject }) => subject === wanted).map(findingLine)
  }
  return { folder, write, lines }
}
