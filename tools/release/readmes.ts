import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

const ROOT = join(import.meta.dirname, '../..')
const INSTALLED = /(?<=tools\/vendor npm install )[^#`\n]*|(?<=npm install )(?!@cluster)[^#`\n]*/g

export interface Example {
  /** The directory of its package, and its position in the README, as in `raft-0`. */
  readonly name: string
  readonly isFirst: boolean
  readonly language: string
  readonly code: string
}

export interface Readme {
  readonly text: string
  readonly examples: readonly Example[]
  /** The packages that it tells the reader to install. */
  readonly installs: readonly string[]
}

function parseReadme(label: string, text: string): Readme {
  const examples = [...text.matchAll(/```(js|ts)\n([\s\S]*?)```/g)].map(([, language = '', code = ''], i) => ({
    name: `${label}-${i}`,
    isFirst: i === 0,
    language,
    code,
  }))
  return { text, examples, installs: (text.match(INSTALLED) ?? []).flatMap((line) => line.trim().split(' ')) }
}

export const readmeIn = (folder: string): Readme =>
  parseReadme(basename(folder), readFileSync(join(folder, 'README.md'), 'utf8'))

/** The READMEs of the libraries that a commit has published. The names of their examples start with `released-`. */
export function readmesAt(commit: string): readonly Readme[] {
  const git = (...args: string[]) => execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' })
  const show = (...path: string[]) => git('show', `${commit}:${path.join('/')}`)
  const manifests = git('ls-tree', '-r', '--name-only', commit, 'packages').match(/^packages\/[^/]+\/package\.json$/gm)
  return (manifests ?? [])
    .filter((file) => JSON.parse(show(file)).private !== true)
    .map(dirname)
    .map((folder) => parseReadme(`released-${basename(folder)}`, show(folder, 'README.md')))
}
