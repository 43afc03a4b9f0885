import { expect, it } from 'vitest'
import { recordLines, restoredText } from '../src/format/restored.ts'
import { Tally } from '../src/steps.ts'
import { fakeTerminalOutput } from './terminal.ts'

function linesOf(what: string): readonly string[] {
  const step = { cid: 'bafkqaaa', name: '', change: 'add', what, error: '' } as const
  const tally = new Tally()
  tally.add(step)
  return [restoredText(step), ...recordLines(tally, false)]
}

it('versions are called requests only in the output for scripts', () => {
  expect(linesOf('request of admin')).toEqual(['add    bafkqaaa (request of admin)', 'Pin requests: 1 added'])
  fakeTerminalOutput()
  expect(linesOf('request of admin')).toEqual(['add    bafkqaaa (version)', 'Versions: 1 added'])
  expect(linesOf('request of bob')).toEqual(['add    bafkqaaa (request of bob)', 'Pin requests: 1 added'])
  expect(linesOf('requested by accounts').join()).not.toContain('request')
})
