import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const read = (path: string) => readFileSync(join(import.meta.dirname, '../..', path), 'utf8')

it('the Helm chart has the version of the programs', () => {
  const { version } = JSON.parse(read('apps/service/package.json'))
  expect(read('charts/ipfs-cluster/Chart.yaml').split('\n')).toEqual(
    expect.arrayContaining([`version: ${version}`, `appVersion: ${version}`]),
  )
})
