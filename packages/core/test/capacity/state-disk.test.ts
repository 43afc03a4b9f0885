import { type BulkLine, pinOf } from '@cluster/interface'
import { addOptions, cidOf, collect, file, upload } from '@cluster/testkit'
import { until } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const SHORTAGE = 'its state disk has 1 MB free'
const FULL = { code: 'PEER_FULL', message: expect.stringContaining(SHORTAGE) }

async function* lines(type: 'pin' | 'unpin', count: number): AsyncGenerator<BulkLine> {
  for (let n = 0; n < count; n++)
    yield type === 'pin' ? { type, pin: pinOf(cidOf(`${n}`)) } : { type, cid: cidOf(`${n}`) }
}

/** Starts a peer with one pin, and then fills its state disk. */
async function fullPeer() {
  const listeners: (() => void)[] = []
  const stateDisk: { shortage: string | undefined; onChange(listener: () => void): void } = {
    shortage: undefined,
    onChange: (listener) => void listeners.push(listener),
  }
  const setShortage = (shortage: string | undefined) => {
    stateDisk.shortage = shortage
    for (const listener of listeners) listener()
  }
  const peer = await virtualPeer({ stateDisk })
  await peer.cluster.pin(pinOf(cidOf('0')))
  setShortage(SHORTAGE)
  return { cluster: peer.cluster, setShortage }
}

it('a full state disk refuses new pins and adds until it has room again', async () => {
  const { cluster, setShortage } = await fullPeer()
  await expect(cluster.pin(pinOf(cidOf('new')))).rejects.toMatchObject(FULL)
  await expect(collect(cluster.add(upload(file('a', 'a')), addOptions()))).rejects.toMatchObject(FULL)
  await expect(Array.fromAsync(cluster.bulk(lines('pin', 1_000)))).rejects.toMatchObject(FULL)
  setShortage(undefined)
  await cluster.pin(pinOf(cidOf('new')))
})

it('a full state disk takes changes and unpins, but spools only a limited input', async () => {
  const { cluster } = await fullPeer()
  await cluster.pin(pinOf(cidOf('0'), { name: 'changed' }))
  await expect(Array.fromAsync(cluster.bulk(lines('unpin', 30_000)))).rejects.toMatchObject(FULL)
  expect(await cluster.pinGet(cidOf('0'))).toMatchObject({ name: 'changed' })
  await Array.fromAsync(cluster.bulk(lines('unpin', 1_000)))
  await expect(cluster.pinGet(cidOf('0'))).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
})

it('a full state disk raises an alert', async () => {
  const { cluster } = await fullPeer()
  const alert = expect.objectContaining({ name: 'state_disk_low', value: expect.stringContaining(SHORTAGE) })
  await until(() => expect(cluster.alerts()).toContainEqual(alert))
})
