/**
 * Lets the process continue when nobody reads its output any more, because the terminal was closed or the other end of a pipe has exited. The lines
 * that are written afterwards are lost.
 */
export function surviveClosedOutput (streams: readonly NodeJS.WriteStream[]): void {
  for (const stream of streams) stream.on('error', () => {}) // there is no place left to report the error
}
