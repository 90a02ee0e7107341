import { TRUE_TIME_START_MS } from '../world/node-clock.js'

/** What a right wall clock shows at a virtual time, in ms since 1970. */
export const trueWallMs = (atUs: number): number => TRUE_TIME_START_MS + atUs / 1000
