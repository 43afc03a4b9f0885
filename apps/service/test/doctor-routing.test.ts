import type { RoutingStatus } from '@cluster/interface'
import { INITIAL_ROUTERS } from '@cluster/ipfs-connector'
import { expect, it } from 'vitest'
import { findingLine } from '../src/doctor/finding.ts'
import { routingFindings } from '../src/doctor/routing.ts'

type States = readonly RoutingStatus['state'][]

const statusesOf = (kind: RoutingStatus['kind'], states: States): RoutingStatus[] =>
  states.map((state, i) => ({
    kind,
    name: `${kind}${i}`,
    state,
    atMs: 0,
    ...(state === 'failed' && { error: 'no\nway' }),
  }))
const linesOf = (statuses: readonly RoutingStatus[]) => routingFindings(statuses).map(findingLine)

it('names every router with its outcome, and passes while one may work', () => {
  const at = 'at 1970-01-01T00:00:00.000Z'
  expect(linesOf(statusesOf('router', ['unasked', 'answered', 'failed', 'asked']))).toEqual([
    `PASS  routers: router1 answered ${at}; router2 failed ${at} (no?way); router3 was first asked ${at}, and has not answered yet; not asked since the peer started: router0`,
  ])
})

it.each<[States, RegExp]>([
  [['unasked'], /^WARN.*no router is known to work: not asked.*check the URLs/s],
  [['failed', 'asked'], /^WARN.*no router is known to work.*check the URLs/s],
  [['unconfirmed'], /^WARN.*router0 has sent nothing but 404.*check the URLs/s],
  [['failed'], /^WARN.*no router answers.*check the URLs/s],
  [['failed', 'unconfirmed'], /^WARN.*router1 has sent nothing but 404/],
  [['answered', 'unconfirmed'], /^PASS.*router1 has sent nothing but 404/],
])('routers %j give %s', (states, line) => {
  expect(linesOf(statusesOf('router', states))).toEqual([expect.stringMatching(line)])
})

it('passes the routers of a new configuration before the first search, unless a path was added', () => {
  const unasked = (name: string): RoutingStatus => ({ kind: 'router', name, state: 'unasked' })
  expect(linesOf(INITIAL_ROUTERS.map(unasked))).toEqual([expect.stringMatching(/^PASS {2}routers: not asked/)])
  const withPaths = INITIAL_ROUTERS.map((url) => unasked(`${url}/wrong`))
  expect(linesOf(withPaths)).toEqual([expect.stringMatching(/^WARN.*check the URLs/)])
})

it('suggests a router that the node lacks when all have failed', () => {
  const failed = (name: string): RoutingStatus => ({ kind: 'router', name, state: 'failed' })
  const old = failed('https://delegated-ipfs.dev')
  expect(linesOf([old])).toEqual([expect.stringMatching(/^WARN {2}routers: .*such as https:\/\/cid.contact,/)])
  expect(linesOf([old, failed('https://cid.contact/')])).toEqual([expect.stringMatching(/^WARN.*add another to/)])
})

it.each<[States, States, RegExp]>([
  [['unasked'], [], /^PASS {2}bootstrap: not asked/],
  [['failed', 'answered'], ['answered', 'failed'], /^PASS/],
  [['failed', 'failed'], ['answered'], /^WARN.*no bootstrap peer answers.*dht-peers.json/],
  [['failed'], ['asked'], /^WARN.*no bootstrap peer answers.*firewall/],
  [['failed'], ['failed'], /^WARN.*reaches no DHT.*firewall/],
  [['answered'], ['failed'], /^WARN.*reaches no DHT/],
])('bootstrap peers %j with DHTs %j give %s', (peers, dhts, line) => {
  expect(linesOf([...statusesOf('bootstrap', peers), ...statusesOf('dht', dhts)])).toEqual([
    expect.stringMatching(line),
  ])
})

it('says nothing about a node without routers and bootstrap peers', () => {
  expect(routingFindings(undefined)).toEqual([])
})
