import { settle, VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { BlockIntake } from '../../../src/content/adder/block-intake.ts'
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
