/**
 * Re-exports parts of oclif from their own modules. Importing oclif's index would also load its code for plugins and
 * themes, which takes longer than running most commands.
 */
export * as Args from '@oclif/core/args'
export * as Flags from '@oclif/core/flags'
