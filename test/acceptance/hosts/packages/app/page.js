import { countVisit } from './visits.js'

export const dynamic = 'force-dynamic'
export default countVisit
