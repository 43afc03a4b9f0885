/** The run that follows a script, without random faults or interruptions. */
export const SCRIPTED_SEED = 0

/** Accounts take part in the runs whose seed ends in 7. */
export const hasAccounts = (seed: number): boolean => seed % 10 === 7

/** The runs whose seed ends in 8 consist of uploads and collections. */
export const hasUploads = (seed: number): boolean => seed % 10 === 8

/** In the runs of uploads whose seed ends in 68, 78 or 88, the peers collect garbage by themselves. */
export const hasAutoGc = (seed: number): boolean => [68, 78, 88].includes(seed % 100)

/** In every second run whose seed ends in 6, clients write the same pins and objects while replies get lost. */
export const hasClients = (seed: number): boolean => seed % 20 === 6

/** The runs whose seed ends in 3 use crdt instead of raft, and so does every fifth run of uploads. */
export const usesCrdt = (seed: number): boolean => seed % 10 === 3 || seed % 50 === 38

/** The runs whose seed ends in 0 to 4 finish with a round of faults that last. */
export const hasLastingFaults = (seed: number): boolean => seed % 10 < 5
