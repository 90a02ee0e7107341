const IDS_PER_GENERATION = 2 ** 32
/**
 * Each generation gets its own range of ids. The ranges repeat after this many starts, so that every id is a safe
 * integer.
 */
const GENERATION_COUNT = 2 ** 20

/**
 * The start of a generation's id range. Each generation has its own range, so that a late message for an earlier
 * process matches no id of the current one.
 */
export const firstIdOf = (generation: number): number => (generation % GENERATION_COUNT) * IDS_PER_GENERATION

/** The generation that issued `id`, modulo `GENERATION_COUNT`. Each generation has its own range of ids. */
export const generationOfId = (id: number): number => Math.floor(id / IDS_PER_GENERATION)
