import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { writeStream } from '@cluster/runtime/files'

/** Writes to a file, or to standard output if `file` is empty. */
export async function writeOutput(text: AsyncIterable<string>, file: string): Promise<void> {
  await (file === '' ? pipeline(Readable.from(text), process.stdout, { end: false }) : writeStream(text, file))
}
