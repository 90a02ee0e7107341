export interface Endpoint {
  readonly host: string
  readonly port: number
}

/** A host as URLs have it, with an IPv6 address in brackets. */
export const urlHostOf = (host: string): string => (host.includes(':') ? `[${host}]` : host)

export const endpointText = ({ host, port }: Endpoint): string => `${urlHostOf(host)}:${port}`
