/** What all views are built from. */
export { Button, Field } from './controls.js'
export { Confirm, Dialog, FormDialog } from './dialog.js'
export { DurationField } from './duration-field.js'
export { formatDate, formatDuration, parseDuration } from './times.js'
export { counted, formatBytes, formatCount, formatMs, formatTime } from './format.js'
export { Badge, Card, type Column, Table } from './layout.js'
export { announce, Notice, Problem, type Tone } from './notice.js'
export { StatusIcon } from './status-icon.js'
