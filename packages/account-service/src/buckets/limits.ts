/** Each function throws BAD_REQUEST for input that is past a limit. */

import { badRequest, isBucketName, KEY_BYTES_MAX, type ObjectHeaders } from '@cluster/interface'

/** Every peer stores the headers of every object. */
const HEADER_BYTES_MAX = 8_192

export function checkBucketName(bucket: string): void {
  if (!isBucketName(bucket))
    throw badRequest(
      `invalid bucket name ${JSON.stringify(bucket)}: use 3 to 63 lower-case letters, digits, hyphens and dots, as in a host name`,
    )
}

export function keyFault(key: string): Error | undefined {
  const bytes = Buffer.byteLength(key)
  if (bytes === 0 || bytes > KEY_BYTES_MAX)
    return badRequest(`the key has ${bytes} bytes: it must have 1 to ${KEY_BYTES_MAX}`)
  return key.isWellFormed() ? undefined : badRequest(`the key ${JSON.stringify(key)} is not valid Unicode text`)
}

export function checkKey(key: string): void {
  const fault = keyFault(key)
  if (fault !== undefined) throw fault
}

export function checkHeaders(headers: ObjectHeaders): void {
  const bytes = Buffer.byteLength(Object.entries(headers).flat().join(''))
  if (bytes > HEADER_BYTES_MAX)
    throw badRequest(`the headers and metadata have ${bytes} bytes: the maximum is ${HEADER_BYTES_MAX}`)
}

export function checkNumber(what: string, value: number, min: number, max: number): void {
  if (!Number.isInteger(value) || value < min || value > max)
    throw badRequest(`${what} is ${value}: it must be a whole number from ${min} to ${max}`)
}
