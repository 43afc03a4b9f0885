import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const FILE = join(import.meta.dirname, '../../../../docs/operations/monitoring/dashboard.json')
const LABELS = ['job', 'cluster', 'namespace', 'service']

it("Grafana's dashboard selects one cluster by the labels that the alert rules use", () => {
  const { templating, panels } = JSON.parse(readFileSync(FILE, 'utf8'))
  expect(templating.list.map(({ name }: { name: string }) => name)).toEqual(['source', ...LABELS])
  const selector = `{${LABELS.map((label) => `${label}="$${label}"`).join(', ')}`
  for (const { targets } of panels)
    for (const { expr } of targets)
      for (const metric of expr.match(/\b(ipfscluster|process|nodejs)_\w+[^}]*/g)) expect(metric).toContain(selector)
})
