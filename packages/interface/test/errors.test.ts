import { describe, expect, it } from 'vitest'
import { ClusterError, ERRORS, errorText, isClusterError } from '../src/index.ts'

describe('the error table', () => {
  it('builds the message from the data', () => {
    const err = new ClusterError('NOT_LEADER', { leader: 'P1' })
    expect(err.message).toBe('not the leader (leader is P1)')
    expect(isClusterError(err, 'NOT_LEADER')).toBe(true)
    expect(isClusterError(err, 'BUSY')).toBe(false)
  })

  it('has a fix for every error', () => {
    for (const { fix } of Object.values(ERRORS)) expect(fix.length).toBeGreaterThan(10)
  })

  it('keeps the messages that Go clients match on', () => {
    expect(new ClusterError('PIN_NOT_FOUND', { cid: 'x' }).message).toBe('pin is not part of the pinset')
    expect(new ClusterError('LAST_PEER', {}).message).toBe('cannot remove ourselves from a 1-peer cluster')
  })
})

it('errorText is not empty for the AggregateError that Node throws when all addresses of a host refuse', () => {
  const refused = ['::1', '127.0.0.1'].map((address) => new Error(`connect ECONNREFUSED ${address}:5001`))
  expect(errorText(new AggregateError(refused))).toBe(
    'connect ECONNREFUSED ::1:5001; connect ECONNREFUSED 127.0.0.1:5001',
  )
  expect(errorText(new AggregateError(refused, 'none'))).toBe('none')
  expect(errorText(new TypeError())).toBe('TypeError')
})
