/** Whether this is a name that `backup_pin` gives a backup. */
export const isBackupName = (name: string): boolean => /^pins-\d{8}T\d{6}Z\.backup$/.test(name)
