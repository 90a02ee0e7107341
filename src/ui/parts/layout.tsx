import type { ComponentChildren, JSX, Ref } from 'preact'
import { useId } from 'preact/hooks'
import type { ToneProps } from './notice.tsx'

interface CardProps {
  readonly title: ComponentChildren
  /** Set if the heading has to take the focus. */
  readonly headingRef?: Ref<HTMLHeadingElement>
  readonly onKeyDown?: (event: KeyboardEvent) => void
  /** The content shown beside the card's title: buttons, or a remark. */
  readonly actions?: ComponentChildren
  readonly class?: string
  readonly children: ComponentChildren
}

/** A section of a view, with a heading of level 2. */
export function Card({ title, headingRef, onKeyDown, actions, class: more = '', children }: CardProps): JSX.Element {
  const id = useId()
  return (
    <section class={`card ${more}`} aria-labelledby={id} onKeyDown={onKeyDown}>
      <div class="card-head">
        <h2 id={id} ref={headingRef ?? null} tabIndex={headingRef ? -1 : undefined}>
          {title}
        </h2>
        {actions !== undefined && <div class="row">{actions}</div>}
      </div>
      {children}
    </section>
  )
}

interface Figure {
  readonly title: string
  /** Undefined if it is not known. */
  readonly value: string | undefined
  readonly remark: string | undefined
  readonly chart?: JSX.Element
}

/** A row of large numbers. */
export function Figures({ label, figures }: { label: string; figures: readonly Figure[] }): JSX.Element {
  return (
    <section aria-label={label}>
      <dl class="activity-figures">
        {figures.map(({ title, value = '–', remark, chart }) => (
          <div class="card">
            <dt>{title}</dt>
            <dd>
              <span class="value">{value}</span> <small class="muted">{remark}</small>
              {chart}
            </dd>
          </div>
        ))}
      </dl>
    </section>
  )
}

export function Badge({ tone = 'info', children }: ToneProps): JSX.Element {
  return <span class={`badge ${tone}`}>{children}</span>
}

export interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => ComponentChildren
  /** Whether the column holds numbers, which are aligned to the right. */
  readonly isNumber?: boolean
}

interface TableProps<Row> {
  /** The table's name for screen readers. */
  readonly label: string
  /** The table's columns. The cells of the first one are the row headers. */
  readonly columns: ReadonlyArray<Column<Row>>
  readonly rows: readonly Row[]
  readonly keyOf: (row: Row) => string | number
  /** Shown in place of a table without rows. */
  readonly empty?: string
}

/** A table that scrolls sideways on a narrow screen, also by keyboard. */
export function Table<Row>({ label, columns, rows, keyOf, empty = 'None.' }: TableProps<Row>): JSX.Element {
  if (rows.length === 0) return <p class="empty">{empty}</p>
  const classOf = ({ isNumber }: Column<Row>): string | undefined => (isNumber === true ? 'number' : undefined)
  return (
    <div class="table" role="group" aria-label={label} tabIndex={0}>
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map((column) => (
              <th scope="col" class={classOf(column)}>
                {column.title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={keyOf(row)}>
              {columns.map((column, index) =>
                index === 0 ? (
                  <th scope="row">{column.cell(row)}</th>
                ) : (
                  <td class={classOf(column)}>{column.cell(row)}</td>
                )
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
