import { badRequest, contentPath, errorText, isPathNamespace } from '@cluster/interface'
import { cleanPath } from '../contract/clean-path.ts'
import { parseIpfsPath } from '../http/ids.ts'

const parsePath = (text: string): string => {
  const [before, namespace = '', root = '', ...rest] = (text.startsWith('/') ? cleanPath(text) : text).split('/')
  const invalid = (why: string) => badRequest(`invalid path ${JSON.stringify(text)}: ${why}`)
  if (before !== '' || root === '') throw invalid('path does not have enough components')
  if (!isPathNamespace(namespace)) throw invalid(`unknown namespace: ${JSON.stringify(namespace)}`)
  return parseIpfsPath(namespace, [root, ...rest].join('/'), '')
}

/**
 * Parses the argument of an IPFS command as a path. Accepts a path, a CID with an optional subpath, `ipfs://CID`,
 * `ipfs:CID` or a gateway URL. Throws BAD_REQUEST.
 */
export const parseArgument = (text: string): string => {
  try {
    return parsePath(text)
  } catch (err) {
    try {
      return parsePath(contentPath(text.replace(/^(ip[fn]s):(?!\/\/)/, '$1://')) ?? text)
    } catch {
      throw badRequest(errorText(err))
    }
  }
}
