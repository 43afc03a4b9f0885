import { ClusterError } from '@cluster/interface'
import { expect, it, onTestFinished } from 'vitest'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

it.each([
  { isTTY: true, hasNames: true, stderr: '  Peers: garage (…A1ZHjN)\n' },
  { isTTY: true, hasNames: false, stderr: '' },
  { isTTY: false, hasNames: true, stderr: '' },
])('an error names its peers on a terminal, if the API knows them: %j', async ({ isTTY, hasNames, stderr }) => {
  const before = process.stderr.isTTY
  onTestFinished(() => void Object.assign(process.stderr, { isTTY: before }))
  process.stderr.isTTY = isTTY
  const { api, host } = await startCluster()
  Object.assign(api, {
    id: () => Promise.reject(new ClusterError('IPFS_FAILED', { why: `no reply from ${OTHER}` })),
    peerNames: hasNames ? () => [{ id: OTHER, peername: 'garage', isRemoved: false }] : undefined,
  })
  expect(await runProgram(['--host', host, 'id'])).toEqual({ code: 2, stdout: expect.stringContaining(OTHER), stderr })
})
