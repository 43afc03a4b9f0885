import { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { DirectoryTree } from '../src/directory-tree.ts'
import { hasherNamed } from '../src/hashers.ts'
import { NodeMaker } from '../src/nodes.ts'

const cid = CID.parse('QmRgVid6a9gqdGumb9F7XVaok8KxGtY3k1DXTuDmp9bEdC')
const maker = () => new NodeMaker(hasherNamed('sha2-256'), 0, async () => {})

it('yields to the event loop while building a huge directory', async () => {
  const tree = new DirectoryTree()
  for (let i = 0; i < 8_000; i++) tree.add([`${i}.json`], { cid: cid.bytes, size: 21n, fileSize: 13n })
  let turns = 0
  let done = false
  const count = () => {
    turns++
    if (!done) setImmediate(count)
  }
  setImmediate(count)
  const nodes = await Array.fromAsync(tree.close(maker()))
  done = true
  expect(nodes).toHaveLength(1)
  expect(turns).toBeGreaterThan(100)
})

it('builds nested directories of any depth', async () => {
  const tree = new DirectoryTree()
  const path = Array.from({ length: 3_000 }, () => 'd')
  tree.add([...path, 'file'], { cid: cid.bytes, size: 21n, fileSize: 13n })
  const made = await Array.fromAsync(tree.close(maker()))
  expect(made).toHaveLength(path.length + 1)
  expect(made[0]?.path).toBe(path.join('/'))
  expect(made.at(-1)?.path).toBe('')
})
