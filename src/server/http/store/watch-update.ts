/** The body of `POST /v1/watches`. */
export interface WatchUpdate {
  readonly stream: string
  readonly sequence: number
  readonly open: ReadonlyArray<{ readonly watch: number; readonly query: string; readonly credit: number }>
  readonly grant: ReadonlyArray<{ readonly watch: number; readonly credit: number }>
  readonly close: readonly number[]
}
