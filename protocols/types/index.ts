/** Shared by all protocols: types for ids and counters, a binary reader and writer, and assertions. */
export * from './assert.js'
export * from './binary.js'
export * from './brand.js'
export * from './bytes.js'
export * from './catalog.js'
export * from './ids.js'
export * from './lineage.js'
export * from './partition-count.js'
