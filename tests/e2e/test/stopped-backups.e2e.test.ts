import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ADMIN, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { freePorts } from '../src/ports.ts'
import { secret, startReceiver } from '../src/webhook-receiver.ts'

it('a backup that stops reaches health, a webhook and the metrics, until it runs again', async () => {
  await using cluster = await TestCluster.create()
  const [receiver, peer, [port]] = await Promise.all([startReceiver(), cluster.addPeer(), freePorts(1)])
  peer.setup.env.CLUSTER_METRICS_ENABLESTATS = 'true'
  peer.setup.env.CLUSTER_METRICS_PROMETHEUSENDPOINT = `/ip4/127.0.0.1/tcp/${port}`
  await peer.configure({
    ...WITH_ADMIN,
    'cluster.monitor_ping_interval': '1s',
    'cluster.webhook_alert_delay': '1s',
    'cluster.webhooks': [{ url: receiver.url, secret }],
  })
  await cluster.startFixed()
  const admin = ['--force-http', '--basic-auth', `${ADMIN.user}:${ADMIN.password}`]
  const laptop = ['--force-http', '--token', await newAccount(peer, 'laptop')]
  const other = ['--force-http', '--token', await newAccount(peer, 'other')]
  const file = join(cluster.folder, 'diary')
  await writeFile(file, 'Monday')
  const gauge = async () =>
    /name="ClusterSaveOverdue"} (\d)/.exec(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text())?.[1]
  const events = () =>
    receiver.received.filter(({ data }) => data.name === 'ClusterSaveOverdue').map(({ type }) => type)

  await peer.ctlOk(...laptop, 'save', '--every', '1s', file)
  await within(20_000, [peer], async () => expect([events(), await gauge()]).toEqual([['alert.firing'], '1']))
  const stdout = expect.stringMatching(
    /The backup "diary" of the account laptop, from ".*diary", .* its last run was at/,
  )
  for (const user of [admin, laptop]) expect(await peer.ctl(...user, 'health')).toMatchObject({ code: 4, stdout })
  expect(await peer.ctlOk(...other, 'health')).not.toContain('diary')

  await peer.stop()
  peer.start()
  await peer.ready()
  expect(await peer.ctl(...admin, 'health')).toMatchObject({ code: 4, stdout })

  await peer.ctlOk(...laptop, 'save', '--every', '1d', file)
  await within(20_000, [peer], async () =>
    expect([events(), await gauge()]).toEqual([['alert.firing', 'alert.resolved'], '0']),
  )
  for (const user of [admin, laptop]) await peer.ctlOk(...user, 'health')
})
