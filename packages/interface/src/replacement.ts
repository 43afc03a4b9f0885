import type { CidText, Pin } from './pin.ts'
import { PinKey, wordsOf } from './pin-kinds.ts'

/** The CID that will replace this pin, or undefined if it is not being replaced. */
export function successorOf(pin: Pick<Pin, 'cid' | 'metadata'>): CidText | undefined {
  return wordsOf(pin, PinKey.replacedBy)?.[0]
}

/** Marks a pin for replacement by the CID `by`. Undefined removes the mark. */
export function withSuccessor(pin: Pin, by: CidText | undefined): Pin {
  const { [PinKey.replacedBy]: _, ...metadata } = pin.metadata
  return { ...pin, metadata: by === undefined ? metadata : { ...metadata, [PinKey.replacedBy]: `${pin.cid} ${by}` } }
}
