/** The alert rules and the dashboard in docs/monitoring. */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { parse } from 'yaml'

export const ALERTS_PATH = resolve('docs/monitoring/alerts.yml')
const DASHBOARD_PATH = resolve('docs/monitoring/grafana-dashboard.json')

export interface Rule {
  readonly alert: string
  readonly expr: string
  readonly labels: { readonly severity?: string }
  readonly annotations: { readonly summary?: string; readonly action?: string }
}

export const readRules = (): Rule[] =>
  (parse(readFileSync(ALERTS_PATH, 'utf8')) as { groups: Array<{ rules: Rule[] }> }).groups.flatMap(
    ({ rules }) => rules
  )

/** Every query of every panel, with Grafana's variables filled in. */
export function readQueries(): Array<{ readonly title: string; readonly query: string }> {
  const { panels } = JSON.parse(readFileSync(DASHBOARD_PATH, 'utf8')) as {
    panels: Array<{ title: string; targets?: Array<{ expr: string }> }>
  }
  return panels.flatMap(({ title, targets = [] }) =>
    targets.map(({ expr }) => ({
      title,
      query: expr.replaceAll('$job', 'gokeydb').replaceAll('$instance', '.*').replaceAll('$__rate_interval', '5m')
    }))
  )
}
