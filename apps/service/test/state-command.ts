import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach } from 'vitest'
import { goldenText } from './config/golden-file.ts'
import { runProgram } from './program.ts'

export const SELF = '12D3KooWNJUBeZDs1D3bymopUWr5P837kPRLUSpJkoJ2qJ8exYNe'
export const OTHER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'
export const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
export const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'

let root: string
let place: string
let count = 0
export const conf = (): string => join(place, 'conf')
export const at = (name: string): string => join(conf(), name)
export const run = (args: readonly string[], stdin: string | null = null) =>
  runProgram({ home: place, args: ['-c', conf(), 'state', ...args], stdin })

/** Call at the top of a test file. Gives each test a new directory with Go's configuration. */
export function useConfigFolders(): void {
  beforeAll(() => {
    root = mkdtempSync(join(tmpdir(), 'service-state-'))
  })
  beforeEach(() => {
    place = join(root, String(count++))
    mkdirSync(conf(), { recursive: true })
    for (const name of ['service.json', 'identity.json']) writeFileSync(at(name), goldenText(name))
  })
  afterAll(() => rmSync(root, { recursive: true, force: true }))
}

export const line = (cid: string, name: string) =>
  `{"cid":"${cid}","name":"${name}","replication_factor_min":-1,"replication_factor_max":-1,"allocations":[]}`
/** CID and name of each exported pin. */
export const pinsOf = (text: string) =>
  text
    .split('\n')
    .filter((each) => each !== '')
    .map((each) => JSON.parse(each))
    .map(({ cid, name }) => [cid, name])

/** Returns the facility and message of each log line. */
export const logOf = (stderr: string) => stderr.split('\n').map((each) => each.split('\t').slice(2).join(' '))
