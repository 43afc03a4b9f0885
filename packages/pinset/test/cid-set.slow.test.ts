import { yieldToEventLoop } from '@cluster/runtime'
import { describe, expect, it, vi } from 'vitest'
import { CidSet } from '../src/cid-set.ts'
import { cidOf } from './samples.ts'

describe('a set of CIDs', () => {
  it('contains exactly the added CIDs, at any size', () => {
    const set = new CidSet()
    const cids = Array.from({ length: 30_000 }, (_, i) => cidOf(i))
    for (const cid of cids) set.add(cid)
    for (const cid of cids) set.add(cid)
    expect(set.size).toBe(cids.length)
    expect(cids.every((cid) => set.has(cid))).toBe(true)
    expect(Array.from({ length: 30_000 }, (_, i) => cidOf(30_000 + i)).some((cid) => set.has(cid))).toBe(false)
  })

  it('can be read by a process with other seeds', async () => {
    const set = new CidSet()
    const texts = Array.from({ length: 60_000 }, (_, i) => `bafk${i}`)
    for (const text of texts) set.add(text)
    vi.resetModules()
    const read = (await import('../src/cid-set.ts')).CidSet.fromBytes(set.toBytes())
    expect([read.size, texts.every((text) => read.has(text)), read.has('bafk')]).toEqual([texts.length, true, false])
  })

  it('is empty after `clear`, and can be filled again', () => {
    const set = new CidSet()
    const texts = Array.from({ length: 200_000 }, (_, i) => `bafk${i}`)
    for (const text of texts) set.add(text)
    set.clear()
    set.add('bafk7')
    expect([set.size, texts.filter((text) => set.has(text))]).toEqual([1, ['bafk7']])
  })

  it('keeps CIDs that are added while `clear` is still freeing memory', async () => {
    const set = new CidSet()
    const texts = Array.from({ length: 200_000 }, (_, i) => `bafk${i}`)
    for (const text of texts) set.add(text)
    set.clear()
    for (const text of texts) set.add(text)
    for (let turn = 0; turn < 300; turn++) await yieldToEventLoop()
    expect(texts.filter((text) => !set.has(text))).toEqual([])
  })

  it('distinguishes strings that differ in one character', () => {
    const set = new CidSet()
    const cid = cidOf(1)
    set.add(cid)
    for (let i = 0; i < cid.length; i++) {
      for (const other of 'abcdefghijklmnopqrstuvwxyz234567')
        if (other !== cid[i]) expect(set.has(cid.slice(0, i) + other + cid.slice(i + 1))).toBe(false)
    }
  })
})
