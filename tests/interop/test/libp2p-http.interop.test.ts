import { randomBytes } from 'node:crypto'
import { CTL, runCommand } from '@cluster/e2e/command.ts'
import { eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { GO_SERVICE, GoService, NEEDS_GO_SERVICE } from '../src/go-service.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

it('ctl calls the real Go service over libp2p', NEEDS_GO_SERVICE, async () => {
  const secret = randomBytes(32).toString('hex')
  const go = await GoService.create(GO_SERVICE ?? '', { name: 'go', secret })
  try {
    await go.found([go])
    const ctl = (...words: string[]) =>
      runCommand(CTL, ['--secret', secret, '--host', go.address, '--enc=json', '--timeout', '10', ...words])
    await eventually(async () => expect((await ctl('id')).code).toBe(0))
    expect(JSON.parse((await ctl('id')).stdout)).toMatchObject({ id: go.id, peername: 'go' })
    await eventually(async () => expect((await ctl('pin', 'add', '--no-status', CID)).code).toBe(0))
    expect(JSON.parse((await ctl('pin', 'ls')).stdout)).toMatchObject({ cid: CID })
    expect((await runCommand(CTL, ['--secret', '00'.repeat(32), '--host', go.address, '-t', '3', 'id'])).code).toBe(1)
  } finally {
    await go.kill()
  }
})
