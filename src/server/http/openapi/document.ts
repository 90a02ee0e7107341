import { clusterPaths } from './cluster-paths.js'
import { clusterSchemas } from './cluster-schemas.js'
import { labPaths, labSchemas } from './lab-paths.js'
import { overviewPaths, overviewSchemas } from './overview.js'
import { type Operation, type Paths, type Response, jsonAnswer, ref, whole } from './schema.js'
import { snapshotPaths } from './snapshot-paths.js'
import { storePaths } from './store-paths.js'
import { storeSchemas } from './store-schemas.js'

/** The version of the HTTP interface, which is also in its paths. */
const VERSION = '1'

const anyError: Response = {
  ...jsonAnswer('An error. docs/reference/errors.md has a table of all codes.', ref('Error')),
  headers: { 'Retry-After': { description: 'With 429 and 503: after how many seconds to try again.', schema: whole() } }
}

const mapValues = <From, To>(record: Readonly<Record<string, From>>, map: (value: From) => To): Record<string, To> =>
  Object.fromEntries(Object.entries(record).map(([name, value]) => [name, map(value)]))

const headOf = (get: Operation): Operation => ({
  ...get,
  operationId: `${get.operationId}Head`,
  summary: `${get.summary}: only the headers`,
  responses: mapValues(get.responses, ({ content: _content, ...rest }) => rest)
})

/** Adds the error that every operation can have, and `HEAD` wherever `GET` is not a watch. */
function complete(byMethod: Paths[string]): Paths[string] {
  const all = mapValues(byMethod, (operation): Operation => ({
    ...operation,
    responses: { ...operation.responses, default: anyError }
  }))
  return all.get === undefined || all.get.operationId === 'watch' ? all : { ...all, head: headOf(all.get) }
}

/** `/openapi.json`. `test/server/http/openapi.test.ts` holds it against the router and against the answers of a real node. */
export function openApiDocument(): object {
  return {
    openapi: '3.1.0',
    info: {
      title: 'GoKeyDB',
      version: VERSION,
      description:
        'A replicated key-value store. Any node answers any request. `x-itemSchema` describes each line of NDJSON, and the data of each server-sent event.',
      license: { name: 'MIT', identifier: 'MIT' }
    },
    paths: mapValues({ ...storePaths, ...snapshotPaths, ...clusterPaths, ...overviewPaths, ...labPaths }, complete),
    security: [{ token: [] }, {}],
    components: {
      schemas: { ...storeSchemas, ...clusterSchemas, ...overviewSchemas, ...labSchemas },
      securitySchemes: {
        token: {
          type: 'http',
          scheme: 'bearer',
          description:
            'From "gokeydb token create". Health checks need none, and by default nor do clients on the node\'s machine.'
        }
      }
    }
  }
}
