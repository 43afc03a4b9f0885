import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it } from 'vitest'
import { runProgram } from './run-program.ts'

const CID = 'bafkqaaa'

it.each([
  `publish --stored ${CID} --name www --domain www.example.org`,
  `publish --stored ${CID} --expire-in 1h`,
  'sites add www --domain www.example.org',
])('`%s` sends nothing to a peer that does not check what it publishes', async (line) => {
  const requests: string[] = []
  await using server = createServer(({ method, url }, response) => {
    requests.push(`${method} ${url}`)
    response.setHeader('content-type', 'application/json').end(JSON.stringify({ url: 'http://localhost:8080' }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const host = `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`
  const { code, stdout, stderr } = await runProgram(['--host', host, ...line.split(' ')])
  expect(code).toBe(1)
  expect(stdout + stderr).toContain('runs a release before 2.0.0')
  expect(requests).toEqual(['GET /gateway'])
})
