/** Stores preferences (never secrets) in localStorage. If storage is blocked, they last only for this visit. */

export const loadPreference = (name: string): string | undefined => {
  try {
    return localStorage.getItem(`cluster-${name}`) ?? undefined
  } catch {
    return undefined
  }
}

export const savePreference = (name: string, value: string): void => {
  try {
    localStorage.setItem(`cluster-${name}`, value)
  } catch {
    // The browser blocks localStorage, so the preference is not saved.
  }
}
