import { open } from 'gokeydb'

let opening

export async function countVisit() {
  opening ??= open({ path: process.env.DATA })
  return `original ${await opening.then((db) => db.incr('visits')).catch(String)}`
}
