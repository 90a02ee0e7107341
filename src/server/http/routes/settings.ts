import { route, s, timeout } from '../declaration/index.js'
import { withoutCluster } from '../answer/reply.js'
import { jsonBytes } from '../answer/to-json.js'
import { askCoordinator } from './plans.js'

const setting = s.oneOfWords('partitions', 'placement')

const settingRequestSchema = s.namedObject('SettingRequest', {
  setting,
  value: s.text(),
  source: s.oneOfWords('bootstrap', 'file', 'command', 'unknown'),
  node: s.nullable(s.text()),
  from: s.text(),
  epoch: s.whole(),
  state: s.oneOfWords('followed', 'replaced', 'waiting', 'dropped', 'cancelled')
})

/** `src/ports/node-api.ts` explains each field. */
const settingsSchema = s.namedObject('Settings', {
  node: s.text(),
  epoch: s.whole(),
  confirmed: s.flag('Whether the coordinator has responded.'),
  changing: s.flag(),
  settings: s.list(
    s.object({ setting, value: s.text(), origin: s.nullable(settingRequestSchema), file: s.nullable(s.text()) })
  ),
  requests: s.list(settingRequestSchema)
})

export const settingsRoutes = [
  route({
    id: 'config',
    endpoint: 'GET /v1/cluster/config',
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
