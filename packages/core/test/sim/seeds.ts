/** Accounts take part in the runs whose seed ends in 7. */
export const hasAccounts = (seed: number): boolean => seed % 10 === 7
