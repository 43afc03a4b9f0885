import { within } from '@cluster/e2e/checks.ts'
import { LabCluster } from '@cluster/e2e/lab/cluster.ts'
import { labObstacle, missingProgram } from '@cluster/e2e/lab/namespace.ts'
import { joinThrough, seeEachOther } from '@cluster/e2e/lab/networks.ts'
import { row } from '@cluster/e2e/lab/row.ts'
import { cidOf } from '@cluster/e2e/pins.ts'
import { eventually } from '@cluster/testkit'
import { describe, expect } from 'vitest'
import { GO_SERVICE, NEEDS_GO_SERVICE } from '../src/go-service.ts'
import { equalPinsets } from '../src/mixed.ts'
import { pin } from '../src/rest.ts'

const obstacle = (await labObstacle()) ?? (await missingProgram('iptables'))

describe('the Go service and NAT', NEEDS_GO_SERVICE, () => {
  row('a Go member behind NAT reaches another one through our relay, and over /ws', obstacle, async () => {
    await using cluster = await LabCluster.create()
    const relay = await cluster.addPeer('11.0.0.1/24')
    await relay.configure({ 'cluster.listen_multiaddress': ['/ip4/0.0.0.0/tcp/9096/ws'] })
    const address = relay.address.replace('/p2p/', '/ws/p2p/')
    const hidden = await cluster.addBehindNat('11.0.0.2/24', 'random')
    const go = await cluster.addGo(`${GO_SERVICE}`, cluster.lab.addBehindNat('11.0.0.3/24', 'random'))
    await joinThrough(relay, [])
    for (const peer of [hidden, go]) peer.start({ args: ['--bootstrap', address] })
    const all = [relay, hidden, go]
    await within(30_000, all, async () => expect(hidden.log).toContain(`connected to ${go.id} through a relay`))
    await seeEachOther(all)
    await pin(go, cidOf('from go'))
    await eventually(() => equalPinsets(all), { timeoutMs: 10_000 })
  })

  row("two peers punch a hole through Go's relay", obstacle, async () => {
    await using cluster = await LabCluster.create({ consensus: 'crdt' })
    // A Go peer relays only after another Go peer has confirmed that it is reachable.
    const goPeer = (n: number) => cluster.addGo(`${GO_SERVICE}`, cluster.lab.addHost(`11.0.0.${n}/24`))
    const hiddenPeer = (n: number) => cluster.addBehindNat(`11.0.0.${n}/24`, 'kept')
    const all = await Promise.all([goPeer(1), goPeer(2), hiddenPeer(3), hiddenPeer(4)])
    const [first, second, one, other] = all
    for (const peer of all) {
      await peer.writePeerstore([first, second])
      peer.start()
    }
    await within(80_000, all, async () => {
      const [id] = (await one.ctlOk('peers', 'ls')).split('\n').filter((line) => line.startsWith(other.id))
      expect(id).toMatch(/Sees 3 other peers/)
    })
  })
})
