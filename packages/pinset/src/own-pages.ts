/**
 * Allocates a buffer whose memory can be returned to the OS. A resizable buffer gets its pages directly from the OS,
 * bypassing malloc, which would never release them.
 */
export const withOwnPages = (bytes: number): ArrayBuffer => new ArrayBuffer(bytes, { maxByteLength: bytes })

/**
 * Detaches a buffer that `withOwnPages` allocated, which returns its memory to the OS immediately. Merely shrinking the
 * buffer would keep its address range reserved, and V8 may later unmap all such ranges at once. After a listing of a
 * million CIDs, that unmapping stalled the event loop for 18 ms.
 */
export const releasePages = (buffer: ArrayBuffer): void => void buffer.transferToFixedLength(0)
