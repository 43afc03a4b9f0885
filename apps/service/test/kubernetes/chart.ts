import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'

export const ROOT = join(import.meta.dirname, '../../../..')
export const CHART = join(ROOT, 'charts/ipfs-cluster')
export const REQUIRED = ['--set', 'image=example/cluster:1,existingSecret=keys']
export const SECRET = { seed: 'ab'.repeat(32), credentials: 'operator:example' }
export const SWARM = { 'swarm.key': `/key/swarm/psk/1.0.0/\n/base16/\n${'5a'.repeat(32)}` }
export const works = (file: string, ...args: string[]) => spawnSync(file, args).status === 0
export const hasHelm = works('helm', 'version')
export const hasNamespaces =
  process.getuid?.() === 0 &&
  works('unshare', '--net', '--mount', 'sh', '-c', 'ip link add type veth && ip link add type bridge && curl -V')

export interface Container {
  command: string[]
  args: string[]
  env: {
    name: string
    value?: string
    valueFrom?: { secretKeyRef?: { key: string }; configMapKeyRef?: object }
  }[]
  livenessProbe: { httpGet: { path: string } }
  readinessProbe: { httpGet: { path: string } }
}

export const helm = (...args: string[]) => execFileSync('helm', args, { encoding: 'utf8', stdio: 'pipe' })
export const render = (...values: string[]) =>
  parseAllDocuments(
    helm('template', 'cluster', CHART, ...REQUIRED, ...values.flatMap((value) => ['--set', value])),
  ).map((document) => document.toJS())
export const statefulSetOf = (...values: string[]) => render(...values).find(({ kind }) => kind === 'StatefulSet').spec

/** The code blocks in a section of the chart's page. */
export function documentedScript(heading: string): string {
  const page = readFileSync(join(ROOT, 'docs/operations/kubernetes.md'), 'utf8')
  const section = page.split('\n## ').find((text) => text.startsWith(`${heading}\n`))
  if (section === undefined) throw new Error(`kubernetes.md has no section "${heading}"`)
  return [...section.replaceAll('\\\n', '').matchAll(/```sh\n(.*?)\n```/gs)].map(([, block]) => block).join('\n')
}

export const documented = (heading: string): string[] => documentedScript(heading).split(/(?: &&)?\n */)

/** The command that a section runs in a pod with `kubectl exec`. */
export function documentedExec(heading: string): string {
  const command = documented(heading).find((line) => line.startsWith('kubectl exec '))
  if (command === undefined) throw new Error(`"${heading}" has no kubectl exec`)
  return command.slice(command.indexOf(' -- ') + 4)
}
