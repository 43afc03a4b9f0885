import { ADMIN_ACCOUNT } from '@cluster/interface'

/** Nobody has created the built-in account, so a terminal does not show it. Scripts keep their fields. */
export const isShownAccount = (account: string): boolean => account !== ADMIN_ACCOUNT || !process.stdout.isTTY
