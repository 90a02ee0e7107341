import { boundFields } from '../scenario/index.ts'
import type { Bounds } from '../scenario/index.ts'
import type { Figures, Summary } from './summarize.ts'

const FIGURES: Readonly<Record<keyof Bounds, keyof Figures>> = {
  succeededMin: 'succeeded',
  rejectedMax: 'rejected',
  unknownMax: 'unknown',
  medianUsMax: 'medianMs',
  slowestUsMax: 'slowestMs',
  outageUsMax: 'outageMs',
  readOutageUsMax: 'readOutageMs'
}

/** Describes each bound that a run has broken. So does a figure that the run has not measured to its end, or at all. */
export function findExceededBounds(bounds: Partial<Bounds>, { total, unfinished }: Summary): string[] {
  return (Object.keys(FIGURES) as Array<keyof Bounds>).flatMap((name) => {
    const [bound, figure] = [bounds[name], total[FIGURES[name]]]
    if (bound === undefined) return []
    const { key, kind } = boundFields[name]
    const expected = `${key} is ${kind.write(bound)}`
    if (figure === null) return `${expected}, but no request has measured it`
    const isTime = FIGURES[name].endsWith('Ms')
    const isKept = name === 'succeededMin' ? figure >= bound : figure <= (isTime ? bound / 1000 : bound)
    if (isKept && unfinished.includes(FIGURES[name]))
      return `${expected}, but the scenario ended ${figure}ms into an outage`
    return isKept ? [] : `${expected}, but clients saw ${figure}${isTime ? 'ms' : ''}`
  })
}
