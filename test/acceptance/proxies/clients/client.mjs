// JavaScript's HTTP clients; README.md says what they do. The npm packages are installed beside this file.
import { readFileSync } from 'node:fs'
import http from 'node:http'

/** Each client returns status and text; a form is an object of names and values. */
const clients = {
  fetch: () => sendByFetch(fetch),
  'node-fetch': async () => sendByFetch((await import('node-fetch')).default),
  http: () => {
    const agent = new http.Agent({ keepAlive: true })
    return (method, url, form) =>
      new Promise((resolve, reject) => {
        const headers = form === undefined ? {} : { 'Content-Type': 'application/x-www-form-urlencoded' }
        http
          .request(url, { method, agent, headers }, async (response) => {
            const chunks = await response.toArray()
            resolve({ status: response.statusCode, text: Buffer.concat(chunks).toString() })
          })
          .on('error', reject)
          .end(form === undefined ? undefined : new URLSearchParams(form).toString())
      })
  },
  undici: async () => {
    const { request } = await import('undici')
    return async (method, url, form) => {
      const options =
        form === undefined
          ? {}
          : {
              body: new URLSearchParams(form).toString(),
              headers: { 'Content-Type': 'application/x-www-form-urlencoded' }
            }
      const { statusCode, body } = await request(url, { method, ...options })
      return { status: statusCode, text: await body.text() }
    }
  },
  got: async () => {
    const { default: got } = await import('got')
    return async (method, url, form) => {
      const { statusCode, body } = await got(url, {
        method,
        throwHttpErrors: false,
        ...(form === undefined ? {} : { form })
      })
      return { status: statusCode, text: body }
    }
  },
  axios: async () => {
    const { default: axios } = await import('axios')
    return async (method, url, form) => {
      const { status, data } = await axios({
        method,
        url,
        validateStatus: null,
        ...(form === undefined ? {} : { data: new URLSearchParams(form) })
      })
      return { status, text: data }
    }
  },
  superagent: async () => {
    const { default: superagent } = await import('superagent')
    return async (method, url, form) => {
      const request = superagent(method, url).ok(() => true)
      const { status, text } = await (form === undefined ? request : request.type('form').send(form))
      return { status, text }
    }
  },
  needle: async () => {
    const { default: needle } = await import('needle')
    return async (method, url, form) => {
      const { statusCode, body } = await needle(method, url, form ?? null)
      return { status: statusCode, text: body }
    }
  },
  ky: async () => {
    const { default: ky } = await import('ky')
    return sendByFetch((url, options) => ky(url, { ...options, throwHttpErrors: false }))
  }
}

const sendByFetch = (fetch) => async (method, url, form) => {
  const response = await fetch(url, { method, ...(form === undefined ? {} : { body: new URLSearchParams(form) }) })
  return { status: response.status, text: await response.text() }
}

async function attempt(send, base, key, values) {
  const show = (text) => JSON.stringify(text)?.slice(0, 200)
  for (const [name, value] of Object.entries(values)) {
    const set = await send('POST', `${base}/set`, { key: `${key}${name}`, value })
    if (set.status !== 200) return `set of ${name}: ${set.status} ${show(set.text)}`
    const got = await send('GET', `${base}/get?key=${key}${name}`)
    if (got.status !== 200 || got.text !== value) return `get of ${name}: ${got.status} ${show(got.text)}`
  }
  const { status, text } = await send('GET', `${base}/get?key=${key}missing`)
  return status === 404 ? 'ok' : `missing key: ${status} ${show(text)}`
}

const [client, directory, ...routes] = process.argv.slice(2)
const values = Object.fromEntries(
  ['plain', 'umlaut', 'large'].map((name) => [name, readFileSync(`${directory}/${name}`, 'utf8')])
)
const send = await clients[client]()
for (const each of routes) {
  const [route, base] = each.split('=')
  console.log(`${route}\t${await attempt(send, base, `${client}.${route}.`, values).catch(String)}`)
}
process.exit()
