/** A resizable buffer gets its pages directly from the OS, bypassing the allocator, which would never release them. */
export const withOwnPages = (bytes: number): ArrayBuffer => new ArrayBuffer(bytes, { maxByteLength: bytes })

/**
 * Returns the pages of such a buffer to the OS immediately. A buffer that is merely shrunk keeps its address range, and
 * V8 may later unmap all those ranges in one event-loop stall: 18 ms after listing a million CIDs.
 */
export const releasePages = (buffer: ArrayBuffer): void => void buffer.transferToFixedLength(0)
