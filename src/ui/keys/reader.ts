import { type ApiError, asApiError, ObservableValue } from '../api/index.ts'
import { coalesce } from './tasks.ts'

export interface Reader<Value> {
  /** After an error, `stored` keeps its previous value. */
  readonly state: ObservableValue<{ readonly isRead: boolean; readonly stored?: Value; readonly error?: ApiError }>
  readonly reread: () => Promise<void>
}

/** Holds the result of the latest `read`, of which only one runs at a time. */
export function createReader<Value>(read: () => Promise<Value>): Reader<Value> {
  const state = new ObservableValue<Reader<Value>['state']['value']>({ isRead: false })
  const reread = coalesce(async () => {
    try {
      state.set({ isRead: true, stored: await read() })
    } catch (thrown) {
      state.set({ ...state.value, error: asApiError(thrown) })
    }
  })
  return { state, reread }
}
