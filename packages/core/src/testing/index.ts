export { memoryStores } from '@cluster/pinset'
