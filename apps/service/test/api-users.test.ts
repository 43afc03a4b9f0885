import { expect, test } from 'vitest'
import { checkApiUsers } from '../src/doctor/api-users.ts'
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
