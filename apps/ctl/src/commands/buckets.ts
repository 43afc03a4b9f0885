import type { AccountBucket } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { countOf, humanBytes } from '../format/human.ts'
import { requireBuckets } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'

const bucketText = ({ name, account, objects, bytes }: AccountBucket): string =>
  [name, account, countOf(objects, 'object'), humanBytes(BigInt(bytes))].join(' | ')

export class BucketsLs extends BaseCommand {
  static override summary = 'List the buckets, with the number and size of their objects'
  static override description = `
Each line has a bucket and its account. An administrator sees the buckets of all
accounts, and needs --account to look into one.

S3 clients create and fill buckets. "ls", "cat", "get" and "publish" read them:

$ ipfs-cluster-ctl ls s3://photos/2026/
$ ipfs-cluster-ctl get s3://photos/2026/beach.jpg`
  static override strict = true

  async run(): Promise<void> {
    const { flags } = await this.parse(BucketsLs)
    const { client, out } = await this.session(flags)
    const buckets = await requireBuckets(client.buckets())
    out.value(buckets, ROUTES.buckets.answer.codec, (shown) => shown.map(bucketText).join('\n'))
  }
}
