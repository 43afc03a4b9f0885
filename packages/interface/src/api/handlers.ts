import { ClusterError } from '../errors.ts'
import type { HandlerName, Operations, PeerAnswers } from './cluster-api.ts'
import type { Operation } from './operation.ts'
import { OPERATIONS } from './table.ts'

const names = [...OPERATIONS.keys()]

/** The methods of `ClusterApi` itself, without those of its members. */
export const HANDLER_NAMES = names.filter((name): name is HandlerName => !name.includes('.'))

/** The operations that call other peers. */
export const PEER_CALL_NAMES = names.filter(
  (name): name is keyof PeerAnswers => OPERATIONS.get(name)?.peerCall !== undefined,
)

export type SomeOperations = {
  readonly [Name in keyof Operations]?:
    | (Name extends HandlerName ? Operations[Name] : Partial<Operations[Name]>)
    | undefined
}

type Methods = Record<string, ((...args: unknown[]) => unknown) | undefined>

/** Fails in the way in which the operation's handler would. */
function failure({ returns }: Operation, error: ClusterError): unknown {
  if (returns === 'value') throw error
  if (returns === 'promise') return Promise.reject(error)
  return { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(error) }) }
}

/**
 * Returns a method for every operation. It fails with the error that `refusalOf` returns, or with NOT_IMPLEMENTED if
 * `handlers` lacks it at the time of the call.
 */
export function withRefusals(
  handlers: SomeOperations,
  refusalOf?: (operation: Operation) => ClusterError | undefined,
): Operations {
  // The casts are safe: the types of both objects derive from the table that this loop reads.
  const groups = handlers as Record<string, Methods | undefined>
  const all: Record<string, unknown> = {}
  for (const [name, operation] of OPERATIONS) {
    const [method = '', group] = name.split('.').reverse()
    if (group !== undefined) all[group] ??= {}
    const target = (group === undefined ? all : all[group]) as Methods
    target[method] = (...args) => {
      const refusal = refusalOf?.(operation)
      if (refusal !== undefined) return failure(operation, refusal)
      const owner = group === undefined ? (handlers as Methods) : groups[group]
      if (owner?.[method] !== undefined) return owner[method](...args)
      return failure(operation, new ClusterError('NOT_IMPLEMENTED', { operation: name }))
    }
  }
  return all as unknown as Operations
}
