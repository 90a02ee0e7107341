import { connect, open } from 'gokeydb'
import probe from '../../probe.cjs'
import { countVisit } from '../visits.js'

export const dynamic = 'force-dynamic'
export const GET = async () => new Response(await countVisit())
export const POST = async () => new Response(await probe({ open, connect }).catch(String))
