/** Stores preferences in the browser, never secrets. If the browser forbids storage, they only last for this visit. */

export const recall = (name: string): string | undefined => {
  try {
    return localStorage.getItem(`cluster-${name}`) ?? undefined
  } catch {
    return undefined
  }
}

export const remember = (name: string, value: string): void => {
  try {
    localStorage.setItem(`cluster-${name}`, value)
  } catch {
    // The browser forbids storage.
  }
}
