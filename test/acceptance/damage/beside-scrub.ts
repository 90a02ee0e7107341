/**
 * The rate of sets while the background scrub is at work, against that between its rounds. The period is so short that
 * both take turns under one steady load, and the node's count of scrubbed bytes tells which is which.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { answeredAt, percent } from '../../bench/alternate.js'
import { closedLoop, VALUE_BYTES } from '../../bench/load.js'
import { keyCountOf, requestsOf } from '../../bench/requests.js'
import { ratioOfSums } from '../../bench/statistics.js'
import { stepsOf } from '../../bench/workloads.js'
import { temporaryDirectory } from '../../process/processes.js'
import { fill } from './costs.js'
import { showProgress } from './rounds.js'
import { Trio } from './trio.js'
import type { Member } from './trio.js'

const SHARE_MIN = 0.95
/** A round over the large values and the keys of the load takes about 30 s, half of it for the buckets as such. */
const MEGABYTES = 2
/** No multiple of the periods with which states are stored and checkpoints are made. */
const PERIOD_MS = 47_300
/** The first round begins one period after the founding. The measurement begins some ten seconds before that. */
const WARM_UP_MS = 33_000
const SLICE_MS = 1000

type Sample = [sets: number, ms: number]

/**
 * Measures for so many periods.
 * @returns a pair for each beginning and each end of a round: the halves of the stretches on both sides, so that a
 * drift cancels
 */
async function measure(master: Member, periods: number): Promise<Array<{ busy: Sample; idle: Sample }>> {
  const look = async (): Promise<{ sets: number; ms: number; bytes: number }> => {
    const sets = await answeredAt(master.url, '/set')
    return { sets, ms: performance.now(), bytes: (await master.counts()).scrubbedBytes }
  }
  const looks = [await look()]
  const count = (periods * PERIOD_MS) / SLICE_MS
  for (const endMs = performance.now() + periods * PERIOD_MS; performance.now() < endMs;) {
    showProgress(Math.min(1, looks.length / count), 'sets beside the scrub')
    await sleep(SLICE_MS)
    looks.push(await look())
  }
  showProgress()
  const slices = looks.slice(1).map((end, at) => {
    const begin = looks[at] as typeof end
    return { sets: end.sets - begin.sets, ms: end.ms - begin.ms, isBusy: end.bytes > begin.bytes }
  })
  const stretches: Array<typeof slices> = []
  for (const [at, slice] of slices.entries()) {
    if (slices[at - 1]?.isBusy !== slice.isBusy) stretches.push([])
    stretches.at(-1)?.push(slice)
  }
  // A slice at the end of a stretch may have some of both.
  const inner = stretches.map((each) => each.slice(1, -1)).filter(({ length }) => length >= 2)
  const sumOf = (some: typeof slices): Sample =>
    some.reduce<Sample>((sum, { sets, ms }) => [sum[0] + sets, sum[1] + ms], [0, 0])
  return inner.slice(1).flatMap((next, at) => {
    const last = inner[at] ?? []
    const [before, after] = [sumOf(last.slice(last.length >> 1)), sumOf(next.slice(0, next.length >> 1))]
    if (last[0]?.isBusy === next[0]?.isBusy) return []
    return next[0]?.isBusy === true ? { busy: after, idle: before } : { busy: before, idle: after }
  })
}

export const setsBesideScrub = (pairCount: number): Promise<string> =>
  Trio.with(
    1,
    async (trio) => {
      const [master] = trio.members
      await fill(trio, MEGABYTES)
      const set = { base: master.url, method: 'POST', path: '/set', body: 'key={key}&value={value}' } as const
      const requests = requestsOf(
        stepsOf('set', keyCountOf(VALUE_BYTES)),
        { set, get: set, getLocal: set },
        VALUE_BYTES
      )
      const periods = pairCount / 2
      const seconds = Math.ceil((WARM_UP_MS + periods * PERIOD_MS) / 1000) + 2
      const load = closedLoop(requests, master.url, temporaryDirectory(), 'set')
      const [{ failures }, pairs] = await Promise.all([
        load.run({ base: master.url, connections: 64, seconds }),
        sleep(WARM_UP_MS).then(() => measure(master, periods))
      ])
      if (failures > 0) throw new Error(`${failures} sets have failed`)
      if (pairs.length < Math.max(2, pairCount / 2))
        throw new Error(`the scrub took turns with pauses only ${pairs.length} times`)
      const [busy, idle] = [pairs.map((pair) => pair.busy), pairs.map((pair) => pair.idle)]
      const text = (samples: readonly Sample[]): string => {
        const [sets, ms] = samples.reduce((sum, each) => [sum[0] + each[0], sum[1] + each[1]])
        return `${Math.round((1000 * sets) / ms)} sets a second for ${Math.round(ms / 1000)} s`
      }
      const share = ratioOfSums(busy, idle)
      const figure = `${percent(share)} in ${pairs.length} pairs (${text(busy)}, against ${text(idle)})`
      if (share.value + share.error < SHARE_MIN) throw new Error(figure)
      return figure
    },
    `tuning: { scrub_interval_ms: ${PERIOD_MS} }\n`
  )
