import { nullable } from 'valibot'
import { route } from '../declaration/route.js'
import { flag, list, named, object, oneOfWords, text, timeout, whole } from '../declaration/schemas.js'
import { withoutCluster } from '../reply.js'
import { jsonBytes } from '../to-json.js'
import { askCoordinator } from './plans.js'

const setting = oneOfWords('partitions', 'placement')

const settingRequestSchema = named(
  'SettingRequest',
  object({
    setting,
    value: text(),
    source: oneOfWords('founding', 'file', 'command', 'unknown'),
    node: nullable(text()),
    from: text(),
    epoch: whole(),
    state: oneOfWords('followed', 'replaced', 'waiting', 'dropped', 'cancelled')
  })
)

/** `src/ports/node-api.ts` explains each field. */
const settingsSchema = named(
  'Settings',
  object({
    node: text(),
    epoch: whole(),
    confirmed: flag('Whether the coordinator has answered.'),
    changing: flag(),
    settings: list(object({ setting, value: text(), origin: nullable(settingRequestSchema), file: nullable(text()) })),
    requests: list(settingRequestSchema)
  })
)

export const settingsRoutes = [
  route({
    id: 'config',
    method: 'GET',
    path: '/v1/cluster/config',
    need: 'read',
    summary: 'The settings that the cluster follows, with their origins',
    fields: { timeout },
    answers: { 200: settingsSchema },
    handle(exchange, { timeout: timeoutMs }) {
      askCoordinator(exchange, `settings ${timeoutMs}`, (done) => {
        exchange.api.settings({ timeoutMs }, (report) => {
          done(() => (report === undefined ? withoutCluster : jsonBytes(report)))
        })
      })
    }
  })
]
