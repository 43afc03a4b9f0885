import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const literal = (file: string): string => JSON.stringify(join(import.meta.dirname, file))

interface Setup {
  readonly skipReason?: string
  readonly isCi?: boolean
  readonly file?: string
}

/** Runs `source` as the only test file of a stage, in a process of its own. Returns the summary. */
async function summaryOf(source: string, { skipReason, isCi = false, file = 'a.test.js' }: Setup = {}) {
  const root = await mkdtemp(join(tmpdir(), 'stage-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const imports = `import { needs } from ${literal('../../packages/testkit-base/src/needs.ts')}`
  await mkdir(dirname(join(root, file)), { recursive: true })
  await writeFile(join(root, file), `${imports}\n${source}`)
  const program = `
    import { runTests } from ${literal('run-tests.ts')}
    import { Summary } from ${literal('summary.ts')}
    const summary = new Summary({ isCi: ${isCi} })
    const options = { globals: true, reporters: [{}] }
    const isOk = await runTests(['${file}'], options, summary, ${JSON.stringify(skipReason)})
    summary.addStage({ name: 'a', ms: 0, idleMs: 0, isOk })
    console.log(summary.toString())
    process.exitCode = summary.isOk ? 0 : 1`
  await writeFile(join(root, 'main.mjs'), program)
  return new Promise<{ isOk: boolean; text: string }>((resolve) => {
    execFile(process.execPath, ['main.mjs'], { cwd: root }, (err, text) => resolve({ isOk: err === null, text }))
  })
}

it('counts skipped tests by their reason', async () => {
  const { isOk, text } = await summaryOf(`
    it('runs', needs('nothing', true), () => {})
    it('is skipped', needs('root', false), () => {})
    it('skips itself', ({ skip }) => skip('needs multicast'))
    describe('a suite', needs('root', false), () => describe('nested', () => it.each([1, 2])('%i', () => {})))`)
  expect(text).toMatch(/skipped:\n +3 {2}needs root\n +1 {2}needs multicast\n\n1 passed, 0 failed, 4 skipped\n$/)
  expect(isOk).toBe(true)
})

it('in CI, a skip is a failure unless it is expected for that reason and in that file', async () => {
  const { isOk, text } = await summaryOf(
    `it('runs', () => {})
    it('is expected', needs("Go's ipfs-cluster-service in GO_CLUSTER_SERVICE", false), () => {})
    it('is expected elsewhere', ({ skip }) => skip('this implementation cannot corrupt a block'))
    it('is not expected', needs('zsh', false), () => {})`,
    { isCi: true, file: 'tests/interop/a.test.js' },
  )
  expect(text).toMatch(/a\.test\.js\nskipped in CI, .*: needs zsh\n\n1 passed, 2 failed, 1 skipped\n$/)
  expect(isOk).toBe(false)
})

it('counts the tests of a skipped project, and runs none of its hooks', async () => {
  const { text } = await summaryOf(
    `beforeAll(() => expect.fail())
    it.each([1, 2])('%i', () => expect.fail())`,
    { skipReason: 'needs Go' },
  )
  expect(text).toMatch(/ 2 {2}needs Go\n\n0 passed, 0 failed, 2 skipped\n$/)
})

it.each([
  ['a test', "it('b', () => { throw new Error('broken') })"],
  ['a hook', "describe('b', () => { beforeAll(() => { throw new Error('broken') }); it('c', () => {}) })"],
  [
    'a forgotten promise',
    "it('b', () => { Promise.reject(new Error('broken')); return new Promise((done) => setImmediate(done)) })",
  ],
])('fails, and repeats the error, if %s fails', async (_, source) => {
  const { isOk, text } = await summaryOf(`it('a', () => {})\n${source}`)
  expect(text).toMatch(/Error: broken[\s\S]*failed stages:\n {2}a\n/)
  expect(isOk).toBe(false)
})
