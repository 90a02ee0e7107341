import type { PageData } from '../page-data.js'
import { ReportApp } from './app.js'
import { attachControls } from './controls.js'
import { element } from './dom.js'

// The entry point of the page's script: shows the whole run, and selects the first violation.
const app = new ReportApp(JSON.parse(element('data').textContent) as PageData)
attachControls(app)
if (app.model.data.violations.length > 0) app.jump({ violation: 0 })
app.view.fit()
// `fit` has scrolled the event list to the start of the run, so scroll back to the selected event.
app.list.revealSelected()
