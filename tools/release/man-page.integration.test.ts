import { spawnSync } from 'node:child_process'
import { EXIT as CTL_EXIT } from '@cluster/ctl/harness'
import { EXIT as SERVICE_EXIT } from '@cluster/service/harness'
import { needs } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { MAN_FACTS } from './man-facts.ts'
import { manPage } from './man-page.ts'

const NAME = 'ipfs-cluster-service'
const root = `NAME:
   ${NAME} - a peer

USAGE:
   ${NAME} command

DESCRIPTION:
.dot café

EXAMPLES:
$ run it

GLOBAL OPTIONS:
   --config FOLDER, -c FOLDER  the first line
                               and the second [$FOLDER]`
const text = `NAME:\n   ${NAME} id - shows it\n\nUSAGE:\n   ${NAME} id [peer]\n\nOPTIONS:\n   --all  every peer`
const page = manPage(NAME, { root, commands: [{ words: ['id'], text }] })

it('a man page has the standard sections', () => {
  expect(page.match(/(?<=^\.SH ).*/gm)?.join()).toBe(
    'NAME,SYNOPSIS,DESCRIPTION,OPTIONS,COMMANDS,ENVIRONMENT,FILES,EXIT STATUS,EXAMPLES,SEE ALSO',
  )
})

it.each([
  '.SH DESCRIPTION\n\\&.dot caf\\[u00E9]\n',
  '.TP\n\\fB\\-\\-config\\fR \\fIFOLDER\\fR, \\fB\\-c\\fR \\fIFOLDER\\fR\nthe first line and the second',
  ' id\\fR [peer]\n.PP\nShows it.\n.TP\n\\fB\\-\\-all\\fR\nevery peer\n',
  '.TP\n\\fBFOLDER\\fR\nThe default for \\-\\-config.\n',
  '.EX\n$ run it\n.EE\n',
])('a man page contains %j', (roff) => {
  expect(page).toContain(roff)
})

it.each([
  [NAME, SERVICE_EXIT],
  ['ipfs-cluster-ctl', CTL_EXIT],
])('the page of %s explains every exit code', (program, codes) => {
  expect(new Set(Object.keys(MAN_FACTS[program]?.exitStatus ?? {}).map(Number))).toEqual(new Set(Object.values(codes)))
})

describe('groff', needs('groff', spawnSync('groff', ['--version']).status === 0), () => {
  it('has no warnings', () => {
    const result = spawnSync('groff', ['-man', '-Tutf8', '-ww', '-z'], { input: page, encoding: 'utf8' })
    expect(result).toMatchObject({ status: 0, stderr: '' })
  })
})
