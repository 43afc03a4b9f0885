import { expect } from 'vitest'
import { sdkFor } from '../../src/s3-clients.ts'
import { keyIn } from '../../src/s3-cluster.ts'
import { createAccount } from './account.ts'
import { it } from './stage.ts'

const ODD_KEY = '<b>?#%.txt'
/** One more than a page shows. */
const PHOTOS = 101

export function bucketsSuite(s3Url: () => string): void {
  it("creates an S3 key, and shows objects by folder and page, apart from the administrator's pins", async ({
    ui,
    phone,
    stage,
  }) => {
    const bob = await createAccount(stage, 'bob')
    await stage.api.setQuota('bob', { pins: null })
    await ui.open('accounts/bob')
    await ui.press('Create S3 key')
    await ui.confirm('Create S3 key')
    const command = String(await ui.dialog.getByText(/^export AWS/).textContent())
    const key = keyIn(command.split(' ').slice(1).join('\n'))
    await ui.confirm('Done')
    await ui.see(`S3 key ${key.accessKeyId}`)
    expect(await ui.page.content()).not.toContain(key.secretAccessKey)
    await ui.unload()

    const s3 = sdkFor({ url: s3Url(), key })
    await s3.createBucket({ Bucket: 'photos' })
    const keys = [ODD_KEY, ...Array.from({ length: PHOTOS }, (_, n) => `2026 ?#/${1_000 + n}.jpg`)]
    await Promise.all(keys.map((Key) => s3.putObject({ Bucket: 'photos', Key, Body: Key })))
    s3.destroy()

    await stage.add('no object')
    await ui.load('pins')
    await ui.see('The objects of the S3 API are in', /^\d\d? pins?$/)
    await ui.follow('List their pins too')
    await ui.see(/^1\d\d pins$/)
    await ui.follow('Buckets')
    await ui.row('photos').getByText(`${keys.length} objects`).waitFor()
    await ui.follow('photos')
    await ui.follow('2026 ?#')
    await ui.see('1099.jpg')
    await ui.press('Next')
    await ui.see('1100.jpg')
    await ui.expectTidy('accounts-bucket')

    await phone.connect(stage.peer.restUrl, `Bearer ${await bob.createToken('reader', ['read'])}`).open('')
    await phone.follow('Buckets')
    await phone.follow('photos')
    expect(String((await phone.download(phone.link(ODD_KEY))).bytes)).toBe(ODD_KEY)
    await phone.expectTidy('accounts-own-bucket')
  })
}
