import { expect, it } from 'vitest'
import { upgradedPeer } from './upgraded-peer.ts'

it('upgrade-check tells a peer that serves S3 which hosts need api.s3.domains', async () => {
  expect(await upgradedPeer({}, '2.0.0').lines('S3')).toEqual([])
  expect(await upgradedPeer({ 'api.s3': {} }, '2.0.0').lines('S3')).toEqual([
    expect.stringMatching(/^WARN.*api\.s3\.domains/),
  ])
})
