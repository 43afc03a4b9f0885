import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { needs } from '@cluster/testkit'
import { freePorts } from './ports.ts'

export const RULES_FILE = join(import.meta.dirname, '../../../docs/operations/monitoring/alerts.yaml')

export const NEEDS_PROMETHEUS = needs(
  'prometheus and promtool on the PATH',
  ['prometheus', 'promtool'].every((program) => spawnSync(program, ['--version']).status === 0),
)

export function promtool(args: readonly string[], input = ''): { status: number | null; output: string } {
  const { status, stdout, stderr } = spawnSync('promtool', args, { input, encoding: 'utf8' })
  return { status, output: stdout + stderr }
}

type Labels = Readonly<Record<string, string>>

/** Starts a Prometheus with the shipped rules, whose alerts fire after a second. */
export async function startPrometheus(folder: string, job: string, targets: readonly string[]) {
  const [rules, config] = [join(folder, 'alerts.yaml'), join(folder, 'prometheus.yaml')]
  await writeFile(rules, (await readFile(RULES_FILE, 'utf8')).replace(/^( +for:) .*/gm, '$1 1s'))
  const settings = {
    global: { scrape_interval: '1s', evaluation_interval: '250ms' },
    rule_files: [rules],
    scrape_configs: [{ job_name: job, static_configs: [{ targets }] }],
  }
  await writeFile(config, JSON.stringify(settings))
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  const args = [`--config.file=${config}`, `--storage.tsdb.path=${folder}/tsdb`, `--web.listen-address=${address}`]
  const child = spawn('prometheus', args, { stdio: ['ignore', 'ignore', 'pipe'] })
  const closed = once(child, 'close')
  let log = ''
  child.stderr.on('data', (chunk) => {
    log += chunk
  })
  const get = async <T>(path: string) =>
    ((await (await fetch(`http://${address}/api/v1/${path}`)).json()) as { data: T }).data
  return {
    tail: () => log.slice(-2_000),
    /** The pending and the firing alerts. */
    alerts: async () =>
      (await get<{ alerts: readonly { state: string; labels: Labels; annotations: Labels }[] }>('alerts')).alerts,
    /** The labels of the series that an expression returns. Rejects if it is invalid. */
    query: async (expr: string) =>
      (await get<{ result: readonly { metric: Labels }[] }>(`query?query=${encodeURIComponent(expr)}`)).result.map(
        ({ metric }) => metric,
      ),
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL')
      await closed
    },
  }
}
