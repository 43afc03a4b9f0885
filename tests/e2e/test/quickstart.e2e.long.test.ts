import { dirname, join } from 'node:path'
import { FakeKubo } from '@cluster/testkit'
import { expect } from 'vitest'
import { Lab } from '../lab/hosts.ts'
import { labObstacle } from '../lab/namespace.ts'
import { row } from '../lab/row.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { CTL, SERVICE } from '../src/command.ts'
import { cidOf, pin, pinnedEverywhere } from '../src/pins.ts'

const ENTRY_SCRIPT = join(import.meta.dirname, '../../../tools/container/entrypoint.sh')

row("three containers with the variables of Go's quickstart form one cluster", await labObstacle(), async () => {
  await using lab = await Lab.create()
  await using kubos = new AsyncDisposableStack()
  await using cluster = await TestCluster.create()
  for (const n of [0, 1, 2]) {
    const { namespace } = await lab.addHost(`172.18.0.${n + 2}/16`)
    // As in Docker, multicast follows the default route. The lab has no way out.
    await namespace.run('ip', 'route', 'add', 'default', 'dev', 'eth0')
    const socketPath = join(cluster.folder, `ipfs${n}`)
    const kubo = kubos.use(await FakeKubo.start({ everythingExists: true, socketPath }))
    const [peer] = await cluster.newPeers(1, {
      enter: [...namespace.enter, 'sh'],
      programs: { service: ENTRY_SCRIPT, ctl: CTL },
      env: {
        PATH: `${dirname(SERVICE)}:${process.env.PATH}`,
        CLUSTER_PEERNAME: `cluster${n}`,
        CLUSTER_SECRET: cluster.secret,
        CLUSTER_IPFSHTTP_NODEMULTIADDRESS: kubo.api,
        CLUSTER_CRDT_TRUSTEDPEERS: '*',
        CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: '/ip4/0.0.0.0/tcp/9094',
        // In Docker, a published port does not arrive on loopback.
        CLUSTER_ALLOWANONYMOUS: 'true',
        CLUSTER_MONITORPINGINTERVAL: '2s',
      },
    })
    if (peer === undefined) throw new Error('expected a peer')
    peer.setup.ports.rest = await namespace.expose(9094)
    peer.start()
  }
  const { peers } = cluster
  await within(60_000, peers, async () => {
    for (const { restUrl } of peers)
      expect(await (await fetch(`${restUrl}/id`)).json()).toHaveProperty('cluster_peers.length', 3)
  })
  for (const peer of peers) {
    await pin(peer, cidOf(peer.name))
    await pinnedEverywhere(peer, cidOf(peer.name), peers)
  }
})
