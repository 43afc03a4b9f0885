import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { REPOSITORY_FILES } from './repository.ts'

const METHODS = 'replicaReport|holdings|storesWhole|hasContent|readReplica|progress|orphans|status|verify'
const ASKS = new RegExp(`\\bremote\\.(${METHODS})\\b|(\\(remote, |<\\s*RemotePeers,[^>]*)'(${METHODS})'`)
const JUDGES = /\breplicationOf\(/

const OWNERS = /^packages\/(core\/src\/holdings|peer-kit\/src\/rpc)\//
/** `Progress` also carries the comparison of two versions, which does not ask who has them. */
const COMPARES = /account-service\/src\/(compare|deps)\.ts$/

const others = REPOSITORY_FILES.filter(
  (file) =>
    /^packages\/(core|account-service|replica|publishing|peer-kit|webhooks)\/src\//.test(file) && !OWNERS.test(file),
)
const matching = (pattern: RegExp) =>
  others.filter((file) => pattern.test(readFileSync(join(import.meta.dirname, '..', file), 'utf8')))

it('only core/src/holdings asks other peers what they hold', () => {
  expect(matching(ASKS).filter((file) => !COMPARES.test(file))).toEqual([])
})

it('only core/src/holdings builds the input of replicationOf', () => {
  expect(matching(JUDGES)).toEqual([])
})

it.each([
  'await remote.status(peer, cid)',
  "callOrDefault(remote, 'orphans', peer)",
  "remote: Pick<RemotePeers, 'id' | 'storesWhole'>",
])('would find %s', (text) => expect(text).toMatch(ASKS))
