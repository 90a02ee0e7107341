import type { PageData } from '../page-data.ts'
import { element, oncePerFrame } from './dom.ts'
import { drawAxis, drawGrid, drawMarks } from './draw-axis.ts'
import { drawKeys } from './draw-keys.ts'
import { ARROWS_MAX, drawMessages, messagesInView } from './draw-messages.ts'
import { drawBands, drawFacts, drawFaults, drawFaultTints, drawNodeNames, drawProcesses } from './draw-nodes.ts'
import { drawOverview } from './draw-overview.ts'
import { EventFilter } from './filter.ts'
import { EventList } from './list.ts'
import { eventId, ReportModel } from './model.ts'
import { attachOverview, attachPointer } from './pointer.ts'
import { layOutKeys, layOutNodes } from './rows.ts'
import type { KeyRows, NodeRows } from './rows.ts'
import { GUTTER, CanvasSurface } from './surface.ts'
import type { Hit } from './surface.ts'
import { readColours, watchTheme } from './theme.ts'
import { describeEvent } from './tooltip.ts'
import { TimeViewport } from './view.ts'

/** When the page zooms in on an event, it shows at least this much time before and after the event, in µs. */
const CLOSE_US = 20_000
/**
 * Preferred heights of the panes for nodes and for keys, in px. If both do not fit, they share the space in this
 * proportion.
 */
const NODES_PX = 800
const KEYS_PX = 380
/** The margin to the right of the time axis, in px. */
const MARGIN = 8

/** Holds the state of the page (view, filter and selection), and draws everything. */
export class ReportApp {
  readonly model: ReportModel
  readonly view: TimeViewport
  readonly filter: EventFilter
  readonly list: EventList
  readonly #overview = new CanvasSurface('overview')
  readonly #axis = new CanvasSurface('axis')
  readonly #nodes = new CanvasSurface('nodes')
  readonly #keys = new CanvasSurface('keys')
  readonly #keyRows: KeyRows
  #nodeRows: NodeRows
  #colours = readColours()
  #selected = -1
  #violation = -1
  /** Redraws everything once before the next animation frame. */
  readonly draw = oncePerFrame(() => {
    this.#drawAll()
  })

  constructor(data: PageData) {
    this.model = new ReportModel(data)
    this.view = new TimeViewport(data.endUs, data.originUs)
    this.filter = new EventFilter(this.model)
    this.list = new EventList(this.model, this.view)
    this.#keyRows = layOutKeys(data)
    this.#nodeRows = layOutNodes(data, -1)
    this.list.onSelect = (id, close) => {
      this.select(id, close)
    }
    this.view.onChange(() => {
      this.list.follow()
      this.draw()
    })
    watchTheme(() => {
      this.#colours = readColours()
      this.draw()
    })
    const host = {
      view: this.view,
      describe: (hit: Hit) => (hit.id < 0 ? hit.text : describeEvent(this.model, hit.id)),
      select: (id: number) => {
        this.select(id, false)
      }
    }
    for (const surface of [this.#axis, this.#nodes, this.#keys]) {
      attachPointer(surface, host)
      surface.box.addEventListener('scroll', this.draw)
    }
    attachOverview(this.#overview, this.view)
    const resized = new ResizeObserver(this.draw)
    for (const surface of [this.#overview, this.#axis, this.#nodes, this.#keys]) resized.observe(surface.box)
    this.#keys.box.hidden = data.operations.length === 0
    this.onFilterChanged()
  }

  /** To be called when the filter has changed. */
  onFilterChanged(): void {
    this.filter.apply()
    this.#nodeRows = layOutNodes(this.model.data, this.filter.partition)
    this.#nodes.setContentHeight(this.#nodeRows.height, NODES_PX)
    this.#keys.setContentHeight(this.#keyRows.height, KEYS_PX)
    this.list.setEvents(this.filter.events())
    this.draw()
  }

  /** Selects an event. @param close whether to zoom in on it */
  select(id: number, close: boolean): void {
    this.#selected = id
    const atUs = this.model.atUs(id)
    if (close) {
      const marginUs = Math.max(CLOSE_US, (this.model.endUs(id) - atUs) / 2)
      this.view.show(atUs - marginUs, this.model.endUs(id) + marginUs)
    } else this.view.reveal(atUs)
    this.list.select(id)
    element('details').textContent = describeEvent(this.model, id)
    this.#revealRow(id)
    this.draw()
  }

  /**
   * Goes to a violation, by index or by offset from the current one. For a linearizability violation, goes to the
   * offending operation.
   */
  jump(to: { readonly violation: number } | { readonly by: number }): void {
    const { length } = this.model.data.violations
    if (length === 0) return
    this.#violation = 'violation' in to ? to.violation : (this.#violation + to.by + length) % length
    element('violation-at').textContent = `${this.#violation + 1} of ${length}`
    const operation = this.model.data.violations[this.#violation]?.operation ?? -1
    if (operation < 0) this.select(eventId('violation', this.#violation), true)
    else this.jumpToOperation(operation)
  }

  /** Goes to the operation with this number. */
  jumpToOperation(number: number): void {
    const i = this.model.operationByNumber.get(number)
    if (i !== undefined) this.select(eventId('operation', i), true)
  }

  #revealRow(id: number): void {
    const { data } = this.model
    const operation = data.operations.findIndex((_, i) => eventId('operation', i) === id)
    const row = this.#keyRows.rows.find(({ key }) => data.keys[key]?.key === data.operations[operation]?.key)
    const { box } = this.#keys
    if (row !== undefined && (row.y < box.scrollTop || row.y + row.height > box.scrollTop + box.clientHeight))
      box.scrollTop = row.y - 10
  }

  #drawAll(): void {
    const { model, view, filter } = this
    const colours = this.#colours
    view.left = GUTTER
    view.width = Math.max(50, this.#axis.box.clientWidth - GUTTER - MARGIN)
    drawOverview(this.#overview, model, view, colours, filter.messages)
    drawAxis(this.#axis, model, view, colours)
    this.#drawNodes()
    if (!this.#keys.box.hidden) this.#drawKeys()
    element('range').textContent = `${model.timeText(view.startUs)} – ${model.timeText(view.stopUs)} ms`
  }

  #drawNodes(): void {
    const surface = this.#nodes
    const scene = { surface, model: this.model, view: this.view, colours: this.#colours, rows: this.#nodeRows }
    surface.begin()
    surface.clipTime(this.view)
    drawGrid(surface, this.view, this.#colours)
    drawFaultTints(scene)
    drawMarks(surface, this.model, this.view, this.#colours, this.#selected)
    drawProcesses(scene)
    drawBands(scene)
    drawFacts(scene)
    const { count, first } = messagesInView(scene, this.filter.messages)
    if (count <= ARROWS_MAX) drawMessages(scene, first, this.#selected)
    drawFaults(scene)
    surface.context.restore()
    drawNodeNames(scene)
    const said = `${count.toLocaleString('en')} messages in view`
    element('messages-note').textContent =
      count <= ARROWS_MAX
        ? said
        : `${said}: zoom in or filter to fewer than ${ARROWS_MAX.toLocaleString('en')} to see them`
  }

  #drawKeys(): void {
    const surface = this.#keys
    surface.begin()
    surface.clipTime(this.view)
    drawGrid(surface, this.view, this.#colours)
    drawMarks(surface, this.model, this.view, this.#colours, this.#selected)
    surface.context.restore()
    const { filter, model } = this
    const isShown = (operation: number): boolean =>
      filter.text === '' || filter.hasText(model.text(eventId('operation', operation)))
    drawKeys({
      surface,
      model,
      view: this.view,
      colours: this.#colours,
      rows: this.#keyRows,
      selected: this.#selected,
      isShown
    })
  }
}
