import { parentPort, workerData } from 'node:worker_threads'
import { type ErrorData, isClusterError } from '@cluster/interface'
import { PinTextReader } from './pin-text.ts'

/**
 * A reply of the `importPins` worker. For each chunk of text, it returns the records of the pins that end in that
 * chunk. A chunk of `undefined` marks the end of the input.
 */
export type Answer = { readonly records: readonly Uint8Array[] } | { readonly damage: ErrorData<'DATA_DAMAGED'> }

const reader = new PinTextReader(workerData)

const replyTo = (chunk: Uint8Array | undefined): Answer => {
  try {
    return { records: chunk === undefined ? reader.end() : reader.read(chunk) }
  } catch (err) {
    // Send the error's data instead of the error, since an error loses its class when it is posted to another thread.
    if (isClusterError(err, 'DATA_DAMAGED')) return { damage: err.data }
    throw err
  }
}

parentPort?.on('message', (chunk) => parentPort?.postMessage(replyTo(chunk)))
