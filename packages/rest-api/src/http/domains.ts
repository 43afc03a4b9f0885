import { isIP } from 'node:net'
import { domainToASCII } from 'node:url'
import * as z from 'zod'

const isDomain = (text: string): boolean => {
  const name = domainToASCII(text)
  return !/[/\\?#]/.test(text) && /^[\w-]+(\.[\w-]+)*$/.test(name) && isIP(name) === 0
}

/** The domains whose subdomains a server serves. */
export const domainList = z.array(
  z.string().refine(isDomain, { error: 'must be a domain without a scheme or a port, such as example.net' }),
)
