/**
 * Allocates a buffer whose memory can be returned to the OS. A resizable buffer gets its pages directly from the OS,
 * bypassing malloc, which would never release them.
 */
export const withOwnPages = (bytes: number): ArrayBuffer => new ArrayBuffer(bytes, { maxByteLength: bytes })

/**
 * Returns the memory of a buffer from `withOwnPages` to the OS immediately, by detaching the buffer. Merely shrinking
 * it would keep its address range, and V8 may later unmap all such ranges at once, which stalled the event loop for 18
 * ms after listing a million CIDs.
 */
export const releasePages = (buffer: ArrayBuffer): void => void buffer.transferToFixedLength(0)
