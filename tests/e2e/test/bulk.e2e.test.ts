import { once } from 'node:events'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import { cidOf, expectPins } from '../src/pins.ts'

/** Posts a body as a browser does: it reads nothing until everything is sent. */
async function sendThenRead(url: string, path: string, body: string): Promise<string> {
  const socket = connect(Number(new URL(url).port), '127.0.0.1').pause()
  const head = `POST ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n`
  if (!socket.write(head + body)) await once(socket, 'drain')
  return text(socket)
}

it('pins and unpins lists through a follower, and undoes the unpins', async () => {
  await using cluster = await TestCluster.create()
  const peers = await cluster.addPeers(2)
  await cluster.startFixed()
  const { leader }: { leader: string } = JSON.parse(await (await fetch(`${peers[0]?.restUrl}/health/ready`)).text())
  const follower = peers.find(({ id }) => id !== leader)
  if (follower === undefined) throw new Error('there is no follower')
  const cids = Array.from({ length: 600 }, (_, n) => cidOf(`bulk ${n}`))
  const pin = (command: string) =>
    runCommand(CTL, ['--host', follower.restUrl, 'pin', command, '-'], { stdin: cids.join('\r\n') })

  expect(await pin('add')).toEqual({ code: 0, stdout: '600 pinned, 0 failed\n', stderr: '' })
  const removal = await pin('rm')
  expect(removal).toEqual({
    code: 0,
    stdout: expect.stringMatching(/^600 unpinned, 0 failed\n.* undo \w+\n$/),
    stderr: '',
  })
  await expectPins(follower, [])
  // No peer has ever had the content of these CIDs.
  const undone = await runCommand(CTL, [
    '--host',
    follower.restUrl,
    'undo',
    removal.stdout.trim().split(' ').at(-1) ?? '',
  ])
  expect(undone).toMatchObject({ code: 1, stderr: expect.stringContaining('The content of 600 pins is not in') })
  for (const peer of peers) await expectPins(peer, cids)

  // Both directions exceed the buffers of the sockets.
  const line = (n: number) => `{"type":"pin","cid":"${cidOf(`${n}`)}","name":"${'x'.repeat(10_000)}"}\n`
  const body = `${Array.from({ length: 4_000 }, (_, n) => line(n)).join('')}{"type":"end","changes":4000}\n`
  const response = await sendThenRead(follower.restUrl, '/bulk?dry-run=true', body)
  expect(response.slice(-200)).toContain('{"type":"end","changes":4000,"failed":0}')
})
