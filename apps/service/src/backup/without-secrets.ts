import { createReadStream } from 'node:fs'
import { hasSecret } from '@cluster/accounts'
import { checkBackup, isAccountText, withTrailer } from '@cluster/runtime/backup'

/**
 * A backup file without its S3 keys, and with a checksum that matches. Any reader of a pin could otherwise use them,
 * whereas a token is only stored as a hash. Throws BACKUP_DAMAGED.
 */
export async function* withoutSecrets(file: string): AsyncGenerator<Uint8Array> {
  const { cluster, time, index, admissions } = await checkBackup(createReadStream(file), file)
  for await (const text of withTrailer(keptLines(file), { cluster, time, index, admissions })) yield Buffer.from(text)
}

/** `withTrailer` takes the lines of accounts and of pins in separate chunks. */
async function* keptLines(file: string): AsyncGenerator<string> {
  let rest = ''
  for await (const text of createReadStream(file, 'utf8')) {
    const lines = (rest + text).split(/(?<=\n)/)
    // The last line may be incomplete, and at the end of the file it is the old trailer.
    rest = lines.pop() ?? ''
    yield lines.filter((line) => isAccountText(line) && !hasSecret(line)).join('')
    yield lines.filter((line) => !isAccountText(line)).join('')
  }
}
