import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from '@typescript/typescript6'
import { describe, expect, it } from 'vitest'

const SRC = join(import.meta.dirname, '../packages/core/src')
const read = (file: string): string => readFileSync(join(SRC, file), 'utf8')

// No type can hide `sync` from the parts: it is an optional member of the session, and of the status that core reports.
describe('the consensus mode', () => {
  const TESTS_MODE =
    /\b(consensus|session)\.sync\b|ConsensusSession, [^>]*'sync'|\bsync\b[^{}\n]*\} = \S*(consensus|session)$|\bsync\?\.|\.sync [!=]==/m

  it('is tested only by the policy: add a rule there, named by what it decides', () => {
    const others = globSync('../../{core,account-service,replica,publishing,peer-kit}/src/**/*.ts', {
      cwd: SRC,
    }).filter((file) => !/peer-kit.src.(settings|consensus-policy)/.test(file))
    expect(others.filter((file) => TESTS_MODE.test(read(file)))).toEqual([])
  })

  it.each(['if (deps.consensus.sync)', 'const { peers, sync } = peer.session', 'status().sync !== undefined'])(
    'would be found in `%s`',
    (text) => expect(text).toMatch(TESTS_MODE),
  )
})

/** The constants that a closure uses before their declaration has ended. The compiler and the linter allow that. */
function forwardReferences(text: string): string[] {
  const file = ts.createSourceFile('a.ts', text, ts.ScriptTarget.Latest, true)
  const options = { noLib: true, noResolve: true, types: [] }
  const host = { ...ts.createCompilerHost(options), getSourceFile: () => file }
  const checker = ts.createProgram(['a.ts'], options, host).getTypeChecker()
  const found: string[] = []
  const visit = (node: ts.Node): void => {
    ts.forEachChild(node, visit)
    if (!ts.isIdentifier(node)) return
    const symbol = checker.getShorthandAssignmentValueSymbol(node.parent) ?? checker.getSymbolAtLocation(node)
    const declared = symbol?.valueDeclaration
    if (declared === undefined || !(ts.isVariableDeclaration(declared) || ts.isBindingElement(declared))) return
    const statement = ts.findAncestor(declared, ts.isVariableStatement)
    const isLocal = statement !== undefined && statement.parent !== file
    if (isLocal && declared !== node.parent && node.pos < declared.end) found.push(node.text)
  }
  visit(file)
  return found
}

describe('the parts of a peer', () => {
  it('get no closure over a later part: extract what both share, or subscribe to an event', () => {
    const found = globSync(['node/**/*.ts', '../../consensus-raft/src/session/session.ts'], { cwd: SRC }).flatMap(
      (file) => forwardReferences(read(file)).map((name) => `${file}: ${name}`),
    )
    expect(found).toEqual([])
  })

  it('would be reported if they got one', () => {
    const text = 'function wire() { const a = new A(() => ({ b })); const b = new B(a, () => b.x) }'
    expect(forwardReferences(text)).toEqual(['b', 'b'])
  })
})
