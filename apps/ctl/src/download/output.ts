import { once } from 'node:events'
import { DownloadError } from '../client-error.ts'
import { StatusLine } from '../status-line.ts'
import { withWaitNotice } from './progress.ts'

export async function toStdout(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  try {
    for await (const chunk of withWaitNotice(chunks, new StatusLine()))
      if (!process.stdout.write(chunk)) await once(process.stdout, 'drain')
  } catch (err) {
    throw new DownloadError(`reading ${path}`, err)
  }
}
