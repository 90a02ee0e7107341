/** One iteration of a client. Both numbers count from 0. */
type Step = (client: number, iteration: number) => Promise<unknown>

/** Runs concurrent clients until `isOver`. Each begins its next step as soon as its previous one has ended. */
export async function runClosedLoop(clientCount: number, isOver: () => boolean, step: Step): Promise<void> {
  const runClient = async (client: number): Promise<void> => {
    for (let iteration = 0; !isOver(); iteration++) await step(client, iteration)
  }
  await Promise.all(Array.from({ length: clientCount }, (_, client) => runClient(client)))
}

/**
 * Starts `runClosedLoop` in the background.
 * @returns a function that stops the clients and waits for the steps in flight. It rejects if a step has thrown.
 */
export function startClosedLoop(clientCount: number, step: Step): () => Promise<void> {
  let isStopped = false
  const clients = runClosedLoop(clientCount, () => isStopped, step)
  clients.catch(() => {}) // the returned function reports the error
  return () => {
    isStopped = true
    return clients
  }
}
