import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { commandsOf } from '../src/pages.ts'
import { addText } from '../src/pins.ts'
import { freePorts } from '../src/ports.ts'

const FOLDER = join(import.meta.dirname, '../../../docs/operations')
/** The metric names that Go's service 1.1.6 exports. */
const GO =
  'blocks_added blocks_added_size blocks_put blocks_put_errors informer_disk pins pins_ipfs_pins pins_pin_add pins_pin_add_errors pins_pin_error pins_pin_queued pins_pinning'

it("a peer exports Go's metrics and all those used by the alerts, the dashboard and the manual", async () => {
  await using cluster = await TestCluster.create()
  const [peer] = await cluster.addPeers(1)
  if (peer === undefined) throw new Error('a peer')
  const [port] = await freePorts(1)
  peer.setup.env.CLUSTER_METRICS_ENABLESTATS = 'true'
  peer.setup.env.CLUSTER_METRICS_PROMETHEUSENDPOINT = `/ip4/127.0.0.1/tcp/${port}`
  await cluster.startFixed()
  await addText(peer, 'a.txt', 'a')

  const [command = ''] = await commandsOf('monitoring')
  const url = command.replace(/^curl /, '').replace(':8888', `:${port}`)
  const scrape = async () => (await fetch(url)).text()
  await within(20_000, [peer], async () => {
    const text = await scrape()
    expect(text).toMatch(/^ipfscluster_pins 1$/m)
    expect(text).toMatch(/^ipfscluster_pins_pin_add [1-9]/m)
    expect(text).toMatch(/^ipfscluster_raft_role{role="leader"} 1$/m)
    // This metric is absent until the first replica count.
    expect(text).toMatch(/^ipfscluster_pins_unavailable 0$/m)
    expect(text).toMatch(/route="\/add",status="200"/)
    expect(text).toMatch(/^ipfscluster_raft_commit_duration_seconds_count [1-9]/m)
  })
  // Some metrics have no sample on a healthy peer, but all have a type.
  const served = new Set([...(await scrape()).matchAll(/^(?:# TYPE )?([a-z0-9_]+)[ {]/gm)].map(([, name]) => name))
  const files = ['monitoring/alerts.yaml', 'monitoring/dashboard.json'].map((file) =>
    readFileSync(join(FOLDER, file), 'utf8'),
  )
  // crdt.e2e.test.ts checks the metrics of crdt peers.
  const named = files.flatMap((text) => text.match(/(?<![\w:])(ipfscluster(?!_crdt)|process|nodejs)_[a-z0-9_]+/g) ?? [])
  expect(named.length).toBeGreaterThan(20)
  for (const name of [...GO.split(' ').map((name) => `ipfscluster_${name}`), ...named]) expect(served).toContain(name)
})
