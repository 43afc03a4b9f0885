import { setMaxListeners } from 'node:events'
import type { AccessToken, AccountsApi, Clock } from '@cluster/interface'

/** The wall clock may be behind the timer. */
const RECHECK_MS = 500

/** Authenticates access tokens, and gives each a signal that aborts once the token is found to be invalid. */
export class TokenSignals {
  readonly #accounts: () => AccountsApi | undefined
  readonly #clock: Clock
  readonly #accessTime: () => number
  /** The valid tokens that have been used. */
  readonly #controls = new Map<string, AbortController>()

  constructor(accounts: () => AccountsApi | undefined, clock: Clock, accessTime: () => number) {
    this.#accessTime = accessTime
    this.#clock = clock
    this.#accounts = accounts
  }

  /** Returns undefined if the API has no accounts. Throws what `AccountsApi.authenticate` throws. */
  authenticate(text: string): { readonly token: AccessToken; readonly revoked: AbortSignal } | undefined {
    try {
      const token = this.#accounts()?.authenticate(text)
      return token && { token, revoked: this.#controlOf(text, token).signal }
    } catch (err) {
      this.#end(text, err)
      throw err
    }
  }

  /** Call this when a token may have been revoked. */
  check(): void {
    for (const text of this.#controls.keys()) this.#verify(text)
  }

  #verify(text: string): void {
    try {
      this.#accounts()?.authenticate(text)
    } catch (err) {
      this.#end(text, err)
    }
  }

  /** A write may wait after its client has gone, when nothing else checks the token. */
  #verifyAtExpiry(text: string, expiresAt: number, { signal }: AbortController): void {
    const cancel = () => timer.cancel()
    const timer = this.#clock.schedule(Math.max(expiresAt - this.#accessTime(), RECHECK_MS), () => {
      signal.removeEventListener('abort', cancel)
      this.#verify(text)
      const control = this.#controls.get(text)
      if (control !== undefined) this.#verifyAtExpiry(text, expiresAt, control)
    })
    signal.addEventListener('abort', cancel)
  }

  #controlOf(text: string, { expiresAt }: AccessToken): AbortController {
    const known = this.#controls.get(text)
    if (known !== undefined) return known
    const control = new AbortController()
    setMaxListeners(0, control.signal)
    this.#controls.set(text, control)
    if (expiresAt !== undefined) this.#verifyAtExpiry(text, expiresAt, control)
    return control
  }

  #end(text: string, reason: unknown): void {
    const control = this.#controls.get(text)
    this.#controls.delete(text)
    control?.abort(reason)
  }
}
