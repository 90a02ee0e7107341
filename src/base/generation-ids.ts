const IDS_PER_GENERATION = 2 ** 32
/** The id ranges repeat after this many starts of a node, so that every id is a safe integer. */
const GENERATION_COUNT = 2 ** 20

/**
 * The start of a generation's id range. Each start of a node (a generation) has its own range, so that a late message
 * for an earlier process matches no id of the current one.
 */
export const firstIdOf = (generation: number): number => (generation % GENERATION_COUNT) * IDS_PER_GENERATION

/** The generation whose range contains `id`, modulo `GENERATION_COUNT`. */
export const generationOfId = (id: number): number => Math.floor(id / IDS_PER_GENERATION)
