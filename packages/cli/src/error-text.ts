/** The text of a thrown value. This package imports nothing of the workspace, so it cannot use `@cluster/interface`. */
export const errorText = (err: unknown): string => (err instanceof Error ? err.message : String(err))
