import { describe, expect, test } from 'vitest'
import { ErrorType } from '../src/header.ts'
import { remoteError } from '../src/remote-error.ts'

const fromGo = (method: string, error: string) =>
  remoteError(method, { error, errorType: ErrorType.method, code: '', data: '' })

describe('an error from a Go peer', () => {
  test.each([
    'this actor is not the leader',
    'leadership lost while committing log',
    'timed out waiting for leader: context deadline exceeded',
  ])('"%s" means that the outcome of a write is unknown', (text) => {
    expect(fromGo('Consensus.LogPin', text)).toMatchObject({ code: 'UNKNOWN_OUTCOME', cause: { message: text } })
    expect(fromGo('Cluster.PeerAdd', text)).toMatchObject({ code: 'RPC_FAILED', message: text })
  })

  test('is passed on unchanged if it is not recognized', () => {
    expect(fromGo('Consensus.LogPin', 'toString')).toMatchObject({ code: 'RPC_FAILED', message: 'toString' })
  })
})
