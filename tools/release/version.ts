import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseChange, sectionOf, withSection } from './changes.ts'

/*
 * `pnpm run version` turns the pending changesets into a new version: it bumps every package.json and the Helm chart,
 * and adds a section to CHANGELOG.md. All share one version number, including the root package with the programs.
 */

const ROOT = join(import.meta.dirname, '../..')
const at = (...path: readonly string[]) => join(ROOT, ...path)
const read = (...path: readonly string[]) => readFileSync(at(...path), 'utf8')

const files = readdirSync(at('.changeset')).filter((name) => name.endsWith('.md'))
const changes = files.flatMap((name) => parseChange(read('.changeset', name)) ?? [])
if (changes.length === 0) throw new Error('nothing to release: .changeset has no changesets')
execFileSync('changeset', ['version'], { cwd: ROOT, stdio: 'inherit' })

const { version }: { version: string } = JSON.parse(read('apps/service/package.json'))
writeFileSync(at('package.json'), read('package.json').replace(/"version": "[^"]*"/, `"version": "${version}"`))
const chart = 'charts/ipfs-cluster/Chart.yaml'
writeFileSync(at(chart), read(chart).replace(/^(version|appVersion): .*/gm, `$1: ${version}`))
writeFileSync(at('CHANGELOG.md'), withSection(read('CHANGELOG.md'), sectionOf(version, changes)))
