// A bundle of its own, since the importer would slow down the start of every command.
export { hamtPathTo } from '@cluster/importer'
