import { settle, VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { BlockIntake } from '../../../src/content/adder/block-intake.ts'
import { cidOf } from '../../support/cids.ts'
import { FakeIpfs } from '../../support/fake-ipfs.ts'

const untilPinned = async () => {}
const intakeWith = (journal: string[]) => {
  const intake = new BlockIntake(new FakeIpfs('ipfs'), new VirtualClock())
  const note = (what: string) => (done: () => void) => {
    journal.push(what)
    return done
  }
  return {
    add: () => intake.hold({}).then(note('add')),
    collect: () => intake.close(untilPinned, { isAlone: false }).then(note('gc')),
  }
}

it('blocks an add that starts at the same moment as garbage collection', async () => {
  const journal: string[] = []
  const { add, collect } = intakeWith(journal)
  const collecting = collect()
  const adding = add()
  const reopen = await collecting
  await settle()
  expect(journal).toEqual(['gc'])
  reopen()
  await adding
  expect(journal).toEqual(['gc', 'add'])
})

it('runs one garbage collection at a time, even if several are waiting', async () => {
  const journal: string[] = []
  const { add, collect } = intakeWith(journal)
  const first = await collect()
  const [second, third] = [collect(), collect()]
  first()
  const reopen = await second
  await settle()
  expect(journal).toEqual(['gc', 'gc'])
  const adding = add()
  reopen()
  const last = await third
  await settle()
  expect(journal).toEqual(['gc', 'gc', 'gc'])
  last()
  await adding
})

it('accepts blocks from other peers while a collection waits for a local add, but not once it runs', async () => {
  const intake = new BlockIntake(new FakeIpfs('ipfs'), new VirtualClock())
  const received: string[] = []
  const receive = (name: string) =>
    intake.receive(ReadableStream.from([{ cid: cidOf(name), data: Buffer.from(name) }])).then(() => received.push(name))
  const endAdd = await intake.hold({})
  const closing = intake.close(async () => {}, { isAlone: false })
  await receive('waiting')
  endAdd()
  const reopen = await closing
  const late = receive('running')
  await settle()
  expect(received).toEqual(['waiting'])
  reopen()
  await late
})
