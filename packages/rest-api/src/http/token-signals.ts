import { setMaxListeners } from 'node:events'
import type { AccessToken, AccountsApi } from '@cluster/interface'

/** Authenticates access tokens, and gives each a signal that aborts once the token is found to be invalid. */
export class TokenSignals {
  readonly #accounts: () => AccountsApi | undefined
  /** The valid tokens that have been used. */
  readonly #controls = new Map<string, AbortController>()

  constructor(accounts: () => AccountsApi | undefined) {
    this.#accounts = accounts
  }

  /** Returns undefined if the API has no accounts. Throws what `AccountsApi.authenticate` throws. */
  authenticate(text: string): { readonly token: AccessToken; readonly revoked: AbortSignal } | undefined {
    try {
      const token = this.#accounts()?.authenticate(text)
      return token && { token, revoked: this.#controlOf(text).signal }
    } catch (err) {
      this.#end(text, err)
      throw err
    }
  }

  /** Call this when a token may have been revoked. */
  check(): void {
    for (const text of this.#controls.keys()) {
      try {
        this.#accounts()?.authenticate(text)
      } catch (err) {
        this.#end(text, err)
      }
    }
  }

  #controlOf(text: string): AbortController {
    const known = this.#controls.get(text)
    if (known !== undefined) return known
    const control = new AbortController()
    setMaxListeners(0, control.signal)
    this.#controls.set(text, control)
    return control
  }

  #end(text: string, reason: unknown): void {
    const control = this.#controls.get(text)
    this.#controls.delete(text)
    control?.abort(reason)
  }
}
