/** Why no node can run in this process, or undefined if one can. Bun lacks the cipher of the peers' connections. */
export const validateRuntime = (): string | undefined =>
  process.versions['bun'] === undefined
    ? undefined
    : 'a GoKeyDB node needs Node.js 20.19 or newer, but this is Bun; start it with node. From Bun, gokeydb/client can connect to it'
