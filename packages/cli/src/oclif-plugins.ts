/** The parts of oclif that only the `plugins` commands need. The programs bundle this module as a separate file. */
export { ModuleLoader } from '@oclif/core'
export { commands } from '@oclif/plugin-plugins'
