import { expect, it } from 'vitest'
import { joinLine, type MachineInfo } from '../src/init/join-line.ts'
import { changed, read } from './config/golden-file.ts'

const ID = '12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW'
const lineFor = (cluster: Record<string, unknown>, place: Partial<MachineInfo>): string => {
  const keys = Object.entries(cluster).map(([key, value]) => [`cluster.${key}`, value])
  const config = read(changed(Object.fromEntries(keys)))
  return joinLine(ID, config.cluster, 'service.json', { ips: ['192.0.2.1', '3fff::1'], isContainer: false, ...place })
}
const EVERYWHERE = ['/ip4/0.0.0.0/tcp/9096', '/ip6/::/tcp/9096']

it('the join hint uses an address that other machines can reach', () => {
  const end = (address: string) => `daemon --bootstrap ${address}/tcp/9096/p2p/${ID}`
  expect(lineFor({ listen_multiaddress: EVERYWHERE }, {})).toContain(end('/ip4/192.0.2.1'))
  expect(lineFor({ listen_multiaddress: EVERYWHERE }, { ips: ['3fff::1'] })).toContain(end('/ip6/3fff::1'))
  expect(lineFor({ listen_multiaddress: '/ip6/::/tcp/9096' }, {})).toContain(end('/ip6/3fff::1'))
  const announced = { announce_multiaddress: '/dns4/a.example/tcp/9096' }
  expect(lineFor(announced, { isContainer: true })).toContain(
    `start that peer with: ipfs-cluster-service ${end('/dns4/a.example')}`,
  )
  expect(lineFor({}, { isContainer: true })).toContain('if the port is published')
})
