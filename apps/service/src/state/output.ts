import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { hasSecret } from '@cluster/accounts'
import { narrowStdout } from '@cluster/cli'
import { isAccountText } from '@cluster/runtime/backup'
import { writeStream } from '@cluster/runtime/files'

/** Writes to a file, or to standard output if `file` is empty. */
export async function writeOutput(text: AsyncIterable<string>, file: string): Promise<void> {
  await (file === '' ? pipeline(Readable.from(text), process.stdout, { end: false }) : writeStream(text, file))
}

/** Like `writeOutput`, for the lines of a pinset, which only the owner of the file may read. */
export const writeExport = (lines: AsyncIterable<string>, file: string): Promise<void> =>
  writeOutput(file === '' ? forStdout(lines) : lines, file)

/** `sudo -u USER … > FILE` cannot narrow the file. That fails only an export with an S3 key, so Go's scripts keep working. */
async function* forStdout(lines: AsyncIterable<string>): AsyncIterable<string> {
  try {
    narrowStdout()
  } catch (err) {
    for await (const text of lines) {
      if (isAccountText(text) && text.split('\n').some(hasSecret)) throw err
      yield text
    }
    return
  }
  yield* lines
}
