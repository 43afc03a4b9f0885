import { fakeReadyStatus } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { addressFindings } from '../src/doctor/network.ts'

const works = { address: '/public', peer: 'a', error: undefined, fix: undefined }
const fails = { ...works, address: '/private', error: 'timed out' }

it.each([
  ['dials in', [fails, fails], ['a'], 'PASS'],
  ['has another address that works', [fails, works], [], 'PASS'],
  ['has to be dialed', [fails], ['b'], 'WARN'],
  ['dials in, but has another secret', [{ ...fails, fix: 'copy cluster.secret' }], ['a'], 'WARN'],
])('doctor judges a failed dial to a member that %s', (_, dials, undialed, level) => {
  expect(addressFindings(dials, { ...fakeReadyStatus, undialed })).toMatchObject([{ level }])
})
