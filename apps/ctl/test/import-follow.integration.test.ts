import timers from 'node:timers/promises'
import { pinOf } from '@cluster/interface'
import { expect, it, onTestFinished, vi } from 'vitest'
import { SilentExit } from '../src/client-error.ts'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'
const C = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'

it('--follow imports changes from the source, even after an outage of the source or the cluster', async () => {
  const [source, target] = [await startCluster(), await startCluster()]
  const { pinset } = source.api
  for (const cid of [A, B]) pinset.set(cid, { ...pinOf(cid), replicationFactorMin: 1, replicationFactorMax: 1 })
  const after: [before: () => void, pinned: readonly string[]][] = [
    [() => pinset.delete(A), [A, B]],
    [() => source.api.failNext('pins', new Error('the disk is gone')), [B]],
    [() => pinset.set(C, { ...pinOf(C), replicationFactorMin: 1, replicationFactorMax: 1 }), [B]],
    [() => target.api.calls.splice(0), [B, C]],
    [
      () => {
        // Unchanged pins are not compared again.
        expect(target.api.calls.filter((call) => call.startsWith('pinGet'))).toEqual([])
        throw new SilentExit(0)
      },
      [B, C],
    ],
  ]
  const pause = vi.spyOn(timers, 'setTimeout')
  onTestFinished(() => pause.mockRestore())
  for (const [then, pinned] of after)
    pause.mockImplementationOnce(async () => {
      expect([...target.api.pinset.keys()].sort()).toEqual([...pinned].sort())
      then()
    })
  const args = ['--host', target.host, 'pin', 'import', '--from=cluster', '--follow', '--mirror', source.host]
  const { code, stdout, stderr } = await runProgram(args)
  expect(code).toBe(0)
  expect(stdout.trimEnd().split('\n')).toEqual([
    '2 read: 2 pinned, 0 unchanged, 0 failed',
    '1 read: 0 pinned, 1 unchanged, 1 unpinned, 0 failed',
    '2 read: 1 pinned, 1 unchanged, 0 failed',
  ])
  expect(stderr).toMatch(/^warning: .*no undo.*\nerror reading .*: HTTP status 500: .*the disk is gone.*\n$/)
})
