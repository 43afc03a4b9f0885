import { RestError } from '@cluster/rest-api/client'
import { expect, test } from 'vitest'
import { checkApiUsers, checkPeerUsers } from '../src/doctor/api-users.ts'
import { findingLine } from '../src/doctor/finding.ts'
import { changed, read } from './config/golden-file.ts'

const users = { alice: 'secret' }
const rest = { 'api.restapi.basic_auth_credentials': users }

test.each([
  [{}, []],
  [rest, ['pinsvcapi', 'ipfsproxy']],
  [{ ...rest, 'api.pinsvcapi.basic_auth_credentials': users }, ['ipfsproxy']],
  [{ ...rest, 'api.ipfsproxy.listen_multiaddress': '/unix/run/proxy.sock' }, ['pinsvcapi']],
  [{ ...rest, 'api.pinsvcapi': undefined, 'api.ipfsproxy': undefined }, []],
])('with %j, doctor warns about %j', (changes, names) => {
  const lines = checkApiUsers(read(changed(changes))).map(findingLine)
  expect(lines).toEqual(names.map((name) => expect.stringMatching(`^WARN.*api.${name} has none`)))
})

const denied = new RestError(403, 'denied', 'ACCESS_DENIED')
const goPeer = new RestError(500, 'unknown method')

test.each<[Record<string, string | RestError>, string[]]>([
  [{ a: 'XXX_hidden_XXX', b: 'null', c: 'null' }, ['these have none: b, c. Anyone']],
  [{ a: 'null', b: denied }, ['these have none: a. Anyone']],
  [{ a: 'null', b: 'null', c: goPeer }, []],
  [{ a: 'XXX_hidden_XXX', b: goPeer }, []],
  [{ a: new RestError(401, 'unauthorized') }, ['cannot check whether all peers have users: unauthorized']],
])('with the users %j on the peers, doctor says %j', async (usersByPeer, texts) => {
  const findings = await checkPeerUsers({
    async *peers() {
      for (const id of Object.keys(usersByPeer)) yield { id, error: '' }
    },
    peerConfig: async (peer) => {
      const value = usersByPeer[peer] ?? ''
      if (value instanceof RestError) throw value
      return [{ key: 'api.restapi.basic_auth_credentials', value, origin: 'default' }]
    },
  })
  expect(findings.map(findingLine)).toEqual(texts.map((text) => expect.stringContaining(text)))
})
