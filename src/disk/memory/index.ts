export { MemoryDisk } from './memory-disk.js'
