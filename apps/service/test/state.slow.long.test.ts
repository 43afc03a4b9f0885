import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { A, at, B, conf, line, logOf, OTHER, pinsOf, run, SELF, useConfigFolders } from './state-command.ts'

useConfigFolders()

describe('state export', () => {
  it('of a peer that never ran is empty', async () => {
    const { code, stdout, stderr } = await run(['export'])
    expect({ code, stdout }).toEqual({ code: 0, stdout: '' })
    expect(logOf(stderr)[0]).toBe('service state successfully exported')
    expect(existsSync(at('raft'))).toBe(false)
  })

  it('to an unwritable path leaves no file', async () => {
    const { code, stderr } = await run(['export', '-f', at('none/out.json')])
    expect(code).toBe(6)
    expect(stderr).toContain(`error exporting state: cannot write ${at('none/out.json')}`)
  })

  it('of the data of a Go peer explains how to migrate', async () => {
    mkdirSync(at('raft'))
    writeFileSync(at('raft/raft.db'), '')
    for (const command of ['export', 'recover']) {
      const { code, stderr } = await run([command, ...(command === 'recover' ? ['--force'] : [])])
      expect(code).toBe(7)
      expect(stderr).toContain(`${at('raft')} contains the raft log of a Go peer (raft.db)`)
    }
  })
})

describe('state import', () => {
  it('accepts any JSON layout and missing keys', async () => {
    const text = `[\n  {\n    "cid": "${A}",\n    "name": "x{\\"}"\n  }, {"cid": "${B}"}]`
    expect((await run(['import', '-f'], text)).code).toBe(0)
    expect(pinsOf((await run(['export'])).stdout)).toEqual([
      [A, 'x{"}'],
      [B, ''],
    ])
  })

  it('overrides factors and allocations', async () => {
    writeFileSync(at('in.json'), line(A, 'na'))
    expect((await run(['import', '-f', '-rmin', '2', '-rmax', '3', '-allocs', OTHER, at('in.json')])).code).toBe(0)
    const pin = JSON.parse((await run(['export'])).stdout)
    expect(pin).toMatchObject({ replication_factor_min: 2, replication_factor_max: 3, allocations: [OTHER] })
  })

  it.each([
    ['nonsense', 'nonsense', 'line 1: '],
    ['a truncated pin', `${line(A, 'na')}\n{"cid": "${B}"`, 'line 2: '],
    ['a bad CID', '{"cid": "nope"}', 'line 1: '],
  ])('of %s changes nothing', async (_name, text, place) => {
    await run(['import', '-f'], line(A, 'na'))
    const { code, stderr } = await run(['import', '-f'], text)
    expect(code).toBe(1)
    expect(stderr).toMatch(new RegExp(`^error importing state: stdin, byte \\d+: ${place}`, 'm'))
    expect(pinsOf((await run(['export'])).stdout)).toEqual([[A, 'na']])
    expect(readdirSync(conf()).filter((name) => name.startsWith('raft'))).toEqual(['raft', 'raft.format'])
  })

  it('rejects a missing file or an invalid peer id', async () => {
    const missing = await run(['import', '-f', at('nosuch.json')])
    expect(missing.code).toBe(1)
    expect(missing.stderr).toContain(
      `error reading import file: ENOENT: no such file or directory, open '${at('nosuch.json')}'`,
    )
    const peer = await run(['import', '-f', '--allocations', 'bogus', at('nosuch.json')])
    expect(peer.code).toBe(2)
    expect(peer.stderr).toContain('--allocations: "bogus" is not a peer id')
  })
})

describe('state recover', () => {
  it('takes the name of a peer that the stopped peer knew', async () => {
    await run(['import', '-f'], line(A, 'na'))
    writeFileSync(at('raft/peer-names.json'), JSON.stringify({ peers: [{ id: OTHER, peername: 'garage' }] }))
    const { code, stderr } = await run(['recover', '-f', '--readmit', 'garage'])
    expect(code).toBe(0)
    expect(stderr).toContain(`using peer ${OTHER} ("garage")`)
    expect(stderr).toContain(`${OTHER} will rejoin automatically`)
  })

  it('rejects a peer that is both surviving and readmitted, and an invalid peer id', async () => {
    await run(['import', '-f'], line(A, 'na'))
    const both = await run(['recover', '-f', '--readmit', SELF])
    expect({ code: both.code, stderr: both.stderr }).toMatchObject({ code: 2 })
    expect(both.stderr).toContain(`--readmit lists ${SELF}, which is a surviving peer`)
    const bogus = await run(['recover', '-f', '--readmit', 'bogus'])
    expect(bogus.code).toBe(2)
    expect(bogus.stderr).toContain('error parsing --readmit item "bogus"')
  })
})
