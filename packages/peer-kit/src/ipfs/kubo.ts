import { customAdapter } from './custom.ts'
import type { Adapter } from './port.ts'

/** Kubo, or another daemon in which users can pin too. */
export const kuboAdapter: Adapter = {
  ...customAdapter,
  // Without names, any pin may be a user's.
  namedPins: (connector, options) => connector.namedPins?.(options) ?? noPins(),
  mayHaveUnnamedPins: () => true,
  // Kubo does not enforce StorageMax, and many repositories far exceed it.
  spaceLimit: (_, { freeOnDisk }) => freeOnDisk,
}

async function* noPins(): AsyncIterable<never> {}
