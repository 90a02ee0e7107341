/** Shows a run as lines of text, and as a web page. */
export { formatFact, formatFault, formatLine, formatMessage, formatOperation, formatViolation } from './format.js'
export { RunRecorder } from './recorder.js'
export { renderReport } from './render.js'
