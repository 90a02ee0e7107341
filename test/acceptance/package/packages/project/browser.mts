/** Compiled without the types of Node.js. */
import { connect, GoKeyDbError } from 'gokeydb/client'

await using db = await connect('https://db.example', { token: 'secret', fetch })
try {
  document.title = (await db.get('title')) ?? ''
} catch (error) {
  if (!(error instanceof GoKeyDbError) || error.code !== 'unreachable') throw error
}
