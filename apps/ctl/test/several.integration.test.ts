import { pinOf } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'
const C = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'

describe('a command with several CIDs', () => {
  it('runs for each CID', async () => {
    const { api, host } = await startCluster()
    const run = (...words: string[]) => runProgram(['-l', host, ...words])
    expect(await run('pin', 'add', '-n', 'both', A, `/ipfs/${B}`)).toMatchObject({ code: 0 })
    expect([...api.pinset.values()].map(({ cid, name }) => [cid, name])).toEqual([
      [A, 'both'],
      [B, 'both'],
    ])
    for (const command of [['pin', 'ls'], ['pin', 'explain'], ['recover'], ['status']]) {
      const { code, stdout } = await run(...command, A, B)
      expect({ command, code, a: stdout.includes(A), b: stdout.includes(B) }).toEqual({
        command,
        code: 0,
        a: true,
        b: true,
      })
    }
    expect(await run('pin', 'rm', A, B)).toMatchObject({ code: 0 })
    expect(api.pinset.size).toBe(0)
  })

  it('continues after a rejected CID, names it, and fails', async () => {
    const { api, host } = await startCluster()
    for (const cid of [A, C]) await api.pin(pinOf(cid))
    const { code, stdout } = await runProgram(['-l', host, 'pin', 'rm', '-ns', A, B, C])
    expect(code).toBe(2)
    expect(stdout).toContain(`Message: /ipfs/${B}: `)
    expect(api.pinset.size).toBe(0)
  })

  it('does nothing if any CID is invalid', async () => {
    const { api, host } = await startCluster()
    const { code, stderr } = await runProgram(['-l', host, 'pin', 'add', A, B.slice(0, -1)])
    expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining('too short') })
    expect(api.pinset.size).toBe(0)
  })
})
