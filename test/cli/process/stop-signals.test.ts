import { onStopSignal } from '../../../src/cli/index.ts'
import { expect, suite } from '../../harness.ts'

suite('stop signals', ({ test }) => {
  test('count a Ctrl-C once although npm forwards it too', () => {
    const handled: string[] = []
    const stopListening = onStopSignal((signal) => handled.push(signal))
    for (const signal of ['SIGINT', 'SIGINT', 'SIGTERM'] as const) process.emit(signal, signal)
    stopListening()
    expect.equal(handled, ['SIGINT', 'SIGTERM'])
  })

  test('count a SIGTERM from systemd once although the supervisor forwards it too', () => {
    const handled: string[] = []
    const { connected } = process
    const stopListening = onStopSignal((signal) => handled.push(signal))
    process.connected = true
    for (const signal of ['SIGTERM', 'SIGTERM'] as const) process.emit(signal, signal)
    process.connected = connected
    stopListening()
    expect.equal(handled, ['SIGTERM'])
  })
})
