/**
 * Imported individually, because oclif's index also loads plugins and themes, which takes longer than most commands.
 */
export * as Args from '@oclif/core/args'
export * as Flags from '@oclif/core/flags'
