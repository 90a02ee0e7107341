/** Runs one simulator scenario for each of the store's guarantees. `npm run suite -- long` runs all scenarios. */
import { runsAsExpected } from './scenario-runs.ts'

runsAsExpected('the main scenarios', '5', [
  'figure-8.yaml',
  'isolate-master-read-old-leader.yaml',
  'power-fail-all.yaml',
  'retry-across-master-change.yaml',
  'rolling-restart.yaml',
  'late-node-snapshot.yaml',
  'scale-up-and-down.yaml',
  'pages-of-strings.yaml',
  'store-expiry.yaml',
  'store-scans-and-watches.yaml',
  'token-revoked-unheard.yaml',
  'two-phase-contention.yaml',
  'two-phase-lost-commits.yaml'
])
