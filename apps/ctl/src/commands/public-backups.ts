import { PUBLIC_BACKUPS } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { BaseCommand } from './base-command.ts'

export class PublicBackupsAllow extends BaseCommand {
  static override summary = 'accept backups and buckets on nodes that serve strangers'
  static override description = `
Kubo, and an embedded node whose "network" is public, announce what they store and
serve it to anyone. A cluster with such a node refuses "save" and S3 buckets, and a
cluster that is private, or has backups or buckets, refuses such a peer. This command ends
these refusals for the whole cluster, by adding the pin "${PUBLIC_BACKUPS.name}".
Strangers can then read every upload, backup and object, unless it is encrypted.`
  static override strict = true

  async run(): Promise<void> {
    const { client } = await this.session((await this.parse(PublicBackupsAllow)).flags)
    // This is refused to an account, whose pin would succeed and have no effect.
    await client.alerts()
    // A pin for all peers needs no allocation, which could fail.
    await client.pin(PUBLIC_BACKUPS.cid, {
      name: PUBLIC_BACKUPS.name,
      replicationFactorMin: -1,
      replicationFactorMax: -1,
    })
  }
}

export class PublicBackupsRefuse extends BaseCommand {
  static override summary = 'withdraw "public-backups allow"'
  static override description = `
This restores the default. The backups and objects that public nodes already have
stay readable until you remove them.`
  static override strict = true

  async run(): Promise<void> {
    const { client } = await this.session((await this.parse(PublicBackupsRefuse)).flags)
    // An account would be told that there is no such pin.
    await client.alerts()
    await client.unpin(PUBLIC_BACKUPS.cid).catch((err: unknown) => {
      if (!(err instanceof RestError && err.status === 404)) throw err
    })
  }
}
