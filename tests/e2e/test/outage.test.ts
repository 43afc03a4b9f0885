import { loadCommands } from '@cluster/ctl/harness'
import { expect, it } from 'vitest'
import { TABLE } from '../src/outage/table.ts'

it('every command of ctl has a row in the table of outages', async () => {
  const commands = await loadCommands()
  const classes = new Set<unknown>(Object.values(commands))
  const isAlias = (command: object) =>
    classes.has(Object.getPrototypeOf(command)) &&
    'prototype' in command &&
    Object.getOwnPropertyNames(Object(command.prototype)).length === 1
  const ids = Object.entries(commands).flatMap(([id, command]) => (isAlias(command) ? [] : id))
  expect(Object.keys(TABLE).sort()).toEqual(ids.sort())
})

it('each row runs the command that it is listed under', () => {
  for (const [id, rows] of Object.entries(TABLE))
    for (const { line } of rows)
      expect(`${line.replace(/^(--\w+ \S+ )+/, '')} `).toMatch(new RegExp(`^${id.replace(':', ' ')} `))
})
