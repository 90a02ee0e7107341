/**
 * Chooses the size of a test, such as its number of random inputs. `npm run suite -- long` runs the file again with the
 * `full` size, if it is listed as `SIZED` in `tiers.ts`. To do so for one file, set `TEST_SIZE=full`.
 */
export const chooseSize = (usual: number, full: number): number => (process.env['TEST_SIZE'] === 'full' ? full : usual)
