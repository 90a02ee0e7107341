// The files that are loaded by computed paths, and the ES modules that `require` gets in place of the CommonJS ones.
// The build copies this list into `dist/lib`, where file tracers read it (`tracer-hint.ts`). It never runs.
/* oxlint-disable */
import './app/worker.js'
import './app/program-worker.js'
import './app/backup-worker.js'
import './index.js'
import './client.js'
import './testing.js'
import './level.js'
import './express-session.js'
import './express-rate-limit.js'
import './keyv.js'
// The tracer of `next build --webpack` follows these packages' `module-sync` exports, which name missing files.
import '../../../interface-store/dist/src/index.js'
import '../../../interface-datastore/dist/src/index.js'
import '../../../datastore-core/dist/src/index.js'

import 'wasmoon-lua5.1/dist/liblua5.1.wasm'
new URL('../page/index.html', import.meta.url)
new URL('../page/page.css', import.meta.url)
new URL('../page/page.js', import.meta.url)
