import { NEEDS_ROOT } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { WITH_ADMIN } from '../src/accounts.ts'
import { TestCluster } from '../src/cluster.ts'
import { inShell, tryInShell } from '../src/guide-shell.ts'

/** Like a command under `sudo -u`, this one may write to its output, but not change its mode. */
const toForeignFile = (command: string) =>
  `touch foreign && chmod 644 foreign && chown 61001 foreign && setpriv --inh-caps=-fowner --bounding-set=-fowner ${command} > foreign`

it('no command prints a secret to a file that others can read', NEEDS_ROOT, async () => {
  await using cluster = await TestCluster.create()
  const [peer] = await cluster.newPeers(1)
  if (!peer) throw new Error('expected a peer')
  const modeAfter = (command: string) => inShell(peer, `touch out && chmod 644 out && ${command} && stat -c %a out`)
  await inShell(peer, 'ipfs-cluster-service init --ipfs embedded')
  await inShell(peer, toForeignFile('ipfs-cluster-service state export'))

  await peer.configure(WITH_ADMIN)
  peer.start({ env: peer.initEnv })
  await peer.ready()
  expect(await modeAfter('ipfs-cluster-ctl peers invite > out')).toBe('600\n')
  await inShell(peer, 'ipfs-cluster-ctl accounts create alice')
  for (const words of ['tokens create alice >', 'tokens create alice --s3 >', 'backup - >', 'backup out >&2'])
    expect(await modeAfter(`ipfs-cluster-ctl ${words.endsWith('>') ? `${words} out` : words}`), words).toBe('600\n')
  expect(await modeAfter('ipfs-cluster-ctl tokens ls > out')).toBe('644\n')

  await peer.stop()
  for (const words of ['> out', '-f out'])
    expect(await modeAfter(`ipfs-cluster-service state export ${words}`), words).toBe('600\n')
  expect(await inShell(peer, 'cat out')).toContain('"secret"')
  const refusal = { code: 2, stderr: expect.stringContaining('"chmod 600"') }
  expect(await tryInShell(peer, toForeignFile('ipfs-cluster-service state export'))).toMatchObject(refusal)
  expect(await inShell(peer, 'cat foreign')).not.toContain('"secret"')
})
