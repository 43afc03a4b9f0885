import { readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { admitKubos, TestCluster } from '../src/cluster.ts'
import { runCommand } from '../src/command.ts'
import { freePorts } from '../src/ports.ts'
import { NEEDS_PROMETHEUS, promtool, RULES_FILE, startPrometheus } from '../src/prometheus.ts'

const SLOW_MS = 30_000
/** Released names that break Prometheus' naming rules: those of Go and of prom-client. */
const RELEASED =
  /^(ipfscluster_(blocks_(put|put_errors|added|added_size)|pins_pin_add(_errors)?)|nodejs_active_\w+_total) /

async function issueCertificate(folder: string, days: number) {
  const [cert, key] = [join(folder, 'cert.pem'), join(folder, 'key.pem')]
  const args = `req -x509 -newkey ed25519 -nodes -subj /CN=pins -days ${days}`.split(' ')
  expect(await runCommand('openssl', [...args, '-out', cert, '-keyout', key])).toMatchObject({ code: 0 })
  return { 'api.pinsvcapi.ssl_cert_file': cert, 'api.pinsvcapi.ssl_key_file': key }
}

/** Three peers. The first has a certificate that expires tomorrow and cannot write backups. The last has no IPFS. */
async function troubledPeers(cluster: TestCluster) {
  const [noKubo, ...ports] = await freePorts(4)
  const [a, b] = await cluster.addPeers(2)
  const c = await cluster.addPeer({ ipfs: { kubo: `/ip4/127.0.0.1/tcp/${noKubo}` } })
  if (a === undefined || b === undefined) throw new Error('two peers')
  for (const [i, peer] of cluster.peers.entries()) {
    await peer.writePeerstore(cluster.peers)
    await peer.configure({
      'consensus.raft.init_peerset': cluster.peers.map(({ id }) => id),
      'consensus.raft.wait_for_leader_timeout': '2m',
      'cluster.monitor_ping_interval': '1s',
      'observations.metrics.enable_stats': true,
      'observations.metrics.prometheus_endpoint': `/ip4/127.0.0.1/tcp/${ports[i]}`,
    })
  }
  await admitKubos(cluster.peers)
  await writeFile(join(a.setup.folder, 'backups'), 'not a directory')
  await a.configure(await issueCertificate(cluster.folder, 1))
  return { a, b, c, targets: ports.map((port) => `127.0.0.1:${port}`) }
}

it('a real Prometheus alerts on real faults, up to the death of all peers', NEEDS_PROMETHEUS, async () => {
  await using cluster = await TestCluster.create()
  const { a, b, c, targets } = await troubledPeers(cluster)
  await using prometheus = await startPrometheus(cluster.folder, 'pins', targets)
  const eventually = (check: () => Promise<void>) => within(SLOW_MS, [prometheus, ...cluster.peers], check)
  const scrape = async () => (await fetch(`http://${targets[0]}/metrics`)).text()
  /** Waits until exactly these alerts are active, and all of them fire. */
  const expectAlerts = (...expected: readonly string[]) =>
    eventually(async () => {
      const found = (await prometheus.alerts()).map(({ state, labels, annotations }) => {
        expect(annotations.summary).not.toMatch(/error expanding|<no value>/)
        const where = cluster.peers[targets.indexOf(labels.instance ?? '')]?.name ?? labels.job
        return `${state} ${labels.alertname} ${where}`
      })
      expect(found.sort()).toEqual(expected.map((alert) => `firing Cluster${alert}`).sort())
    })

  a.start()
  await eventually(async () => expect(await scrape()).toMatch(/^ipfscluster_peer_ready 0$/m))
  b.start()
  c.start()
  await Promise.all(cluster.peers.map((peer) => peer.ready()))
  await expectAlerts('BackupFailing peer0', 'BackupTooOld peer0', 'CertificateExpiring peer0', 'IpfsDown peer2')
  expect((await a.service(['doctor'])).stdout).toMatch(/^WARN {2}backup: The last backup on peer0 failed: .*backups/m)
  const { issues } = JSON.parse((await b.ctl('health', '--json')).stdout)
  expect(issues).toMatchObject(
    ['IpfsDown', 'BackupFailing', 'BackupTooOld', 'CertificateExpiring'].map((name) => ({ name: `Cluster${name}` })),
  )

  const complaints = promtool(['check', 'metrics'], await scrape()).output.split('\n')
  expect(complaints.filter((line) => line !== '' && !RELEASED.test(line))).toEqual([])
  const grafana = JSON.parse(await readFile(join(dirname(RULES_FILE), 'dashboard.json'), 'utf8'))
  for (const panel of grafana.panels)
    for (const { expr } of panel.targets) await expect(prometheus.query(expr), expr).resolves.toBeDefined()

  await issueCertificate(cluster.folder, 90)
  await a.configure({ 'cluster.backup_folder': 'writable' })
  await a.ctlOk('config', 'reload')
  await a.ctlOk('peers', 'maintenance', c.id, '--for', '1h')
  await c.kill()
  await eventually(async () => expect(await prometheus.query('job:ipfscluster_up:sum == 2')).toHaveLength(1))
  await expectAlerts()

  await a.ctlOk('peers', 'maintenance', c.id, '--undo')
  await expectAlerts('PeerDown peer2', 'NoFailureTolerated pins')
  await eventually(async () => {
    const reports = await prometheus.query('ipfscluster_member_unreachable')
    expect(reports.map(({ peer_id }) => peer_id)).toEqual([c.id, c.id])
  })

  await b.kill()
  await expectAlerts('PeerDown peer1', 'PeerDown peer2', 'WithoutLeader pins', 'PeerNotReady peer0')
  await a.kill()
  await expectAlerts('Down pins', 'PeerDown peer0', 'PeerDown peer1', 'PeerDown peer2')
})
