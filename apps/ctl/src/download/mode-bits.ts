export const SETUID = 0o4000
export const SETGID = 0o2000
export const STICKY = 0o1000
export const SPECIAL = SETUID | SETGID | STICKY

/** The mode for an entry with another group than its saved one, whose members were among the others. */
export const withGroupAsOthers = (mode: number): number => mode & (0o7707 | ((mode & 0o007) << 3))
