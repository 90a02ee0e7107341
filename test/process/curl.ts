/** A stand-in for curl on machines that lack it, with only the options that the documentation uses: `curl [-i] [-X METHOD] [-d FORM] URL`. */
import { parseArgs } from 'node:util'

const { values, positionals } = parseArgs({
  options: { include: { type: 'boolean', short: 'i' }, request: { type: 'string', short: 'X' }, data: { type: 'string', short: 'd' } }, allowPositionals: true
})
const headers = values.data === undefined ? {} : { 'content-type': 'application/x-www-form-urlencoded' }
const response = await fetch(positionals[0] ?? '', { method: values.request ?? 'GET', headers, body: values.data ?? null })
if (values.include === true) process.stdout.write(`HTTP/1.1 ${response.status} ${response.statusText}\r\n\r\n`)
process.stdout.write(await response.text())
