import type { Pin } from './pin.ts'

/** The metadata key that marks a record. Its value is the pin's CID, because `pin update` copies metadata to another CID. */
export const RECORD = 'pin-record'

/** Whether a pin, or its status, is marked as the record of a site or a takedown. */
export const isRecord = ({ cid, metadata }: Pick<Pin, 'cid' | 'metadata'>): boolean => metadata[RECORD] === cid
