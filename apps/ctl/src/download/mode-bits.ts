export const SETUID = 0o4000
export const SETGID = 0o2000
export const STICKY = 0o1000
export const SPECIAL = SETUID | SETGID | STICKY
