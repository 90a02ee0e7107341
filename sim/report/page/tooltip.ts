import { msText } from '../format.ts'
import { element } from './dom.ts'
import { eventOf } from './model.ts'
import type { ReportModel } from './model.ts'

/** The full description of an event. */
export function describeEvent(model: ReportModel, id: number): string {
  const { kind, i } = eventOf(id)
  const [atUs, endUs] = [model.atUs(id), model.endUs(id)]
  const head = `${model.timeText(atUs)} ms  ${model.nodeText(id)}  ${kind}`
  const { data } = model
  if (kind === 'message') {
    const way = model.isLost(i) ? 'lost' : `delivered at ${model.timeText(endUs)} ms, after ${msText(endUs - atUs)} ms`
    return `${head} → ${data.nodes[data.messages.to[i] ?? 0] ?? '?'} (${model.channel(i)}), ${way}\n${model.messageText(i).replaceAll('; ', '\n')}`
  }
  if (kind === 'operation') {
    const place = model.placeInOrder[i] ?? -1
    const story = data.keys.find(({ key }) => key === data.operations[i]?.key)
    const order = model.blocked.has(i)
      ? `\nCannot be placed. ${story?.text ?? ''}`
      : place < 0
        ? '\nNot in the order found.'
        : `\nPlace ${place + 1} in the order found.`
    return `${head}\n${model.text(id)}${story?.verdict === 'unchecked' || data.operations[i]?.isLocal === true ? '' : order}`
  }
  if (kind === 'fault')
    return `${head}, step ${data.faults[i]?.step ?? 0}${endUs > atUs ? `, until ${model.timeText(endUs)} ms` : ''}\n${model.text(id)}`
  return `${head}\n${model.text(id)}`
}

const OFFSET_PX = 14

/** Shows a text next to the pointer; an empty text hides the tooltip. */
export function showTip(text: string, x: number, y: number): void {
  const tip = element('tip')
  tip.hidden = text === ''
  if (text === '') return
  tip.textContent = text
  const { width, height } = tip.getBoundingClientRect()
  const left = x + OFFSET_PX + width > innerWidth ? Math.max(4, x - OFFSET_PX - width) : x + OFFSET_PX
  const top = y + OFFSET_PX + height > innerHeight ? Math.max(4, y - OFFSET_PX - height) : y + OFFSET_PX
  tip.style.transform = `translate(${Math.round(left)}px, ${Math.round(top)}px)`
}
