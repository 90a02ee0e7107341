import type { Clock, Timer } from '../../../src/tools/lab/index.ts'
import type { ClusterClient, Found } from '../../../src/tools/lab/cluster-client.ts'
import type { WriteOutcome } from '../../../src/tools/lab/history-verifier.ts'

/** A clock that moves only in `advance`. */
export class FakeClock implements Clock {
  readonly timers = new Set<{ readonly atMs: number; readonly body: () => void }>()
  #nowMs = 1000

  readonly nowMs = (): number => this.#nowMs

  readonly after = (delayMs: number, body: () => void): Timer => {
    const timer = { atMs: this.#nowMs + delayMs, body }
    this.timers.add(timer)
    return {
      cancel: () => {
        this.timers.delete(timer)
      }
    }
  }

  /** Runs the timers in order, and after each the promises that it has resolved. */
  async advance(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms
    for (;;) {
      await new Promise(setImmediate)
      const [next] = [...this.timers].sort((one, other) => one.atMs - other.atMs)
      if (next === undefined || next.atMs > endMs) break
      this.timers.delete(next)
      this.#nowMs = next.atMs
      next.body()
    }
    this.#nowMs = endMs
  }
}

/**
 * A fake cluster for the fault lab's tests. It behaves as a correct key-value store, unless a test replaces `write` or
 * `read`.
 */
export class FakeCluster implements ClusterClient {
  readonly keys = new Map<string, string>()
  readonly writers = new Set<string>()
  isClosed = false
  mayDelete = true
  write = (_node: string, key: string, value: string): WriteOutcome => {
    this.keys.set(key, value)
    return 'acknowledged'
  }

  read = (_node: string, key: string): Found => ({ value: this.keys.get(key) })

  set(node: string, { key, value }: { readonly key: string; readonly value: string }): Promise<WriteOutcome> {
    this.writers.add(node)
    return Promise.resolve(this.write(node, key, value))
  }

  get(node: string, key: string): Promise<Found> {
    return Promise.resolve(this.read(node, key))
  }

  getMany(node: string, keys: readonly string[]): Promise<readonly Found[]> {
    return Promise.resolve(keys.map((key) => this.read(node, key)))
  }

  deleteMany(_node: string, keys: readonly string[]): Promise<void> {
    for (const key of keys) this.keys.delete(key)
    return Promise.resolve()
  }

  async deletePrefix(node: string, prefix: string): Promise<boolean> {
    const keys = [...this.keys.keys()].filter((key) => key.startsWith(prefix))
    if (this.mayDelete) await this.deleteMany(node, keys)
    return this.mayDelete
  }

  close(): void {
    this.isClosed = true
  }
}
