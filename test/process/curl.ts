/**
 * A stand-in for curl on machines that lack it, with only the options that the documentation uses:
 * `curl [-isN] [-X METHOD] [-H HEADER] [-d FORM] [--max-time SECONDS] URL`.
 */
import { parseArgs } from 'node:util'

const {
  values,
  positionals: [url = '']
} = parseArgs({
  options: {
    include: { type: 'boolean', short: 'i' },
    silent: { type: 'boolean', short: 's' },
    'no-buffer': { type: 'boolean', short: 'N' },
    'max-time': { type: 'string' },
    request: { type: 'string', short: 'X' },
    header: { type: 'string', short: 'H', multiple: true },
    data: { type: 'string', short: 'd' }
  },
  allowPositionals: true
})
const TIMED_OUT = 28
if (values['max-time'] !== undefined)
  setTimeout(() => process.exit(TIMED_OUT), Number(values['max-time']) * 1000).unref()
const headers = new Headers(values.data === undefined ? {} : { 'content-type': 'application/x-www-form-urlencoded' })
for (const line of values.header ?? []) headers.set(line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1))
const response = await fetch(url.includes('://') ? url : `http://${url}`, {
  method: values.request ?? 'GET',
  headers,
  body: values.data ?? null
})
const headerLines = [...response.headers].map(
  ([name, value]) => `${name.replaceAll(/\b[a-z]/g, (letter) => letter.toUpperCase())}: ${value}\r\n`
)
if (values.include === true)
  process.stdout.write(`HTTP/1.1 ${response.status} ${response.statusText}\r\n${headerLines.join('')}\r\n`)
await response.body?.pipeTo(
  new WritableStream({
    write: (chunk) => {
      process.stdout.write(chunk)
    }
  })
)
