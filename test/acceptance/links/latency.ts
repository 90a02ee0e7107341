import { connect, createServer } from 'node:net'
import type { Server, Socket } from 'node:net'
import { ip } from '../../process/namespaces.js'
import type { NamespaceMachine } from '../../process/namespaces.js'
import { PEER_PORT, runOn } from './cluster.js'

/**
 * Adds latency between machines, without needing the kernel's netem. This process takes over their addresses, and
 * proxies each connection with a delay in both directions. It neither drops nor limits anything.
 * @returns a function that removes the delay
 */
export function addLatency(machines: readonly NamespaceMachine[], roundTripMs: number): () => void {
  const servers: Server[] = []
  for (const [index, machine] of machines.entries()) {
    const others = machines.filter((other) => other !== machine)
    for (const { address } of others) runOn(machine, 'ip', 'route', 'add', address, 'via', `10.78.${index + 1}.1`)
    ip('address', 'add', `${machine.address}/32`, 'dev', 'lo')
    const server = createServer({ noDelay: true }, (near) => {
      const far = connect({ host: machine.controlAddress, port: PEER_PORT, noDelay: true })
      delay(near, far, roundTripMs / 2)
      delay(far, near, roundTripMs / 2)
    })
    servers.push(server.listen(PEER_PORT, machine.address))
  }
  return () => {
    for (const server of servers) server.close()
    for (const machine of machines) {
      ip('address', 'del', `${machine.address}/32`, 'dev', 'lo')
      for (const other of machines) if (other !== machine) runOn(machine, 'ip', 'route', 'del', other.address)
    }
  }
}

function delay(from: Socket, to: Socket, delayMs: number): void {
  from.on('data', (bytes) => setTimeout(() => to.write(bytes), delayMs))
  from.on('close', () => setTimeout(() => to.destroy(), delayMs))
  from.on('error', () => {})
}
