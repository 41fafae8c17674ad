/** The table or grid of a list, with its filter, sorting, selection and keyboard shortcuts. */
import { sized } from '@cairn/core'
import { ArrowDown, ArrowUp, LayoutGrid, List, Search, SearchX, X } from 'lucide'
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { naturalOrder } from '../state/listing.ts'
import { printable } from '../text/printable.ts'
import { moment } from '../text/times.ts'
import { useKeys } from './action.tsx'
import { Icon } from './icon.tsx'
import { Empty } from './layout.tsx'
import { type Action, ActionButton, IconButton, MenuButton } from './menu.tsx'

export interface Row {
  key: string
  name: string
  href: string
  icon: ComponentChildren
  isFolder?: boolean
  /** Its name is only an identifier, so it follows the others in the order of names. */
  isUnnamed?: boolean
  size?: number | undefined
  modifiedMs?: number | undefined
  /** Shown below the name. */
  remark?: ComponentChildren
}

export interface TableProps<T extends Row> {
  rows: readonly T[]
  /** The actions on one row or on a selection. */
  actionsOf(rows: readonly T[]): Action[]
  empty: ComponentChildren
  /** Further columns, for which a phone is too narrow. */
  columns?: Record<string, (row: T) => ComponentChildren>
  dateHeading?: string
  /** Makes a grid available. */
  tile?(row: T): ComponentChildren
  prefersGrid?: boolean
  /** Replaces the filter, for a list that is not loaded completely. */
  onSearch?: ((prefix: string) => void) | undefined
  /** Rows that are added at a time, because a thousand take a second to draw. Only those can be selected. */
  pageRows?: number
}

type Order = { by: 'name' | 'size' | 'modifiedMs'; sign: 1 | -1 }

function sorted<T extends Row>(rows: readonly T[], { by, sign }: Order): T[] {
  const compare = (a: T, b: T) =>
    (by === 'name' ? 0 : (a[by] ?? 0) - (b[by] ?? 0)) || naturalOrder(a.name, b.name)
  const groupOf = ({ isUnnamed, isFolder }: T) => (by === 'name' && isUnnamed ? 2 : isFolder ? 0 : 1)
  return rows.toSorted((a, b) => groupOf(a) - groupOf(b) || sign * compare(a, b))
}

export function Table<T extends Row>(props: TableProps<T>) {
  const { actionsOf, onSearch, tile, columns = {}, pageRows = Number.POSITIVE_INFINITY } = props
  const card = useRef<HTMLDivElement>(null)
  const [filter, setFilter] = useState('')
  const [order, setOrder] = useState<Order>({ by: 'name', sign: 1 })
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set())
  const [isGrid = props.prefersGrid, setGrid] = useState<boolean>()
  const [pages, setPages] = useState(1)
  const matches = ({ name }: T) => searchable(name).includes(searchable(filter))
  const matching = sorted(props.rows.filter(matches), order)
  const rows = matching.slice(0, pages * pageRows)
  const selected = rows.filter(({ key }) => chosen.has(key))
  const select = (some: readonly T[]): void => setChosen(new Set(some.map(({ key }) => key)))
  const toggle = (row: T) =>
    select(chosen.has(row.key) ? selected.filter((one) => one !== row) : [...selected, row])
  // An entry that has gone is not selected if it comes back.
  useEffect(() => void (selected.length < chosen.size && select(selected)))

  useKeys(({ key, ctrlKey, metaKey, target }) => {
    const links = [...(card.current?.querySelectorAll<HTMLElement>('a.name') ?? [])]
    const at = links.findIndex((link) => link.closest('tr, li')?.contains(target as Node))
    const focused = rows.slice(at, at + 1)
    if (ctrlKey || metaKey) return key === 'a' && (() => select(rows))
    const next = nextIndex(key, at, links)
    if (next !== undefined) return () => links[next]?.focus()
    if (key === '/') return () => card.current?.querySelector<HTMLElement>('[type=search]')?.focus()
    if (key === 'Escape') return () => select([])
    if (key === ' ') return links[at] === target && (() => toggle(focused[0] as T))
    const targets = selected.length > 0 ? selected : focused
    return targets.length > 0 && actionsOf(targets).find(({ shortcut }) => shortcut === key)?.run
  })

  if (props.rows.length === 0 && filter === '' && !onSearch) return <div class="card">{props.empty}</div>
  const checkbox = (row: T) => (
    <input
      type="checkbox"
      aria-label={`Select ${row.name}`}
      checked={chosen.has(row.key)}
      onChange={() => toggle(row)}
    />
  )
  const menu = (row: T) => <MenuButton label={`Actions for ${row.name}`} actions={actionsOf([row])} />
  const sortable = (by: Order['by'], label: string) => (
    <th
      scope="col"
      class={by}
      aria-sort={order.by !== by ? 'none' : order.sign > 0 ? 'ascending' : 'descending'}
    >
      <button type="button" onClick={() => setOrder(nextOrder(order, by))}>
        {label}
        {order.by === by && <Icon of={order.sign > 0 ? ArrowUp : ArrowDown} />}
      </button>
    </th>
  )
  const searchLabel = onSearch ? 'Search by the start of the name' : 'Filter by name'
  return (
    <div class="card" ref={card}>
      {selected.length > 0 ? (
        <div class="toolbar selection">
          <IconButton label="Clear the selection" icon={X} onClick={() => select([])} />
          <strong>{selected.length} selected</strong>
          {actionsOf(selected).map((action) => (
            <ActionButton key={action.label} action={action} />
          ))}
        </div>
      ) : (
        <div class="toolbar">
          <Icon of={Search} />
          <input
            type="search"
            aria-label={searchLabel}
            placeholder={searchLabel}
            value={filter}
            onInput={({ currentTarget: { value } }) => {
              setFilter(value)
              onSearch?.(value)
            }}
          />
          {tile && (
            <IconButton
              label={isGrid ? 'Show as a list' : 'Show as a grid'}
              icon={isGrid ? List : LayoutGrid}
              onClick={() => setGrid(!isGrid)}
            />
          )}
        </div>
      )}
      {rows.length === 0 ? (
        <Empty icon={SearchX} title="Nothing matches" />
      ) : isGrid && tile ? (
        <ul class="tiles">
          {rows.map((row) => (
            <li key={row.key} class={chosen.has(row.key) ? 'selected' : ''}>
              <a class="name" href={row.href}>
                {tile(row)}
                <span>{printable(row.name)}</span>
              </a>
              {checkbox(row)}
              {menu(row)}
            </li>
          ))}
        </ul>
      ) : (
        <table class="files">
          <thead>
            <tr>
              <td class="control">
                <input
                  type="checkbox"
                  aria-label="Select all"
                  checked={selected.length === rows.length}
                  onChange={({ currentTarget }) => select(currentTarget.checked ? rows : [])}
                />
              </td>
              {sortable('name', 'Name')}
              {Object.keys(columns).map((heading) => (
                <th key={heading} scope="col" class="extra">
                  {heading}
                </th>
              ))}
              {sortable('size', 'Size')}
              {sortable('modifiedMs', props.dateHeading ?? 'Modified')}
              <td class="control" />
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <tr key={row.key} class={chosen.has(row.key) ? 'selected' : ''}>
                <td class="control">{checkbox(row)}</td>
                <NameCell row={row} />
                {Object.entries(columns).map(([heading, cell]) => (
                  <td key={heading} class="extra">
                    {cell(row)}
                  </td>
                ))}
                <td class="size">{row.size === undefined ? '–' : sized(row.size)}</td>
                <td class="modifiedMs">{row.modifiedMs === undefined ? '–' : moment(row.modifiedMs)}</td>
                <td class="control">{menu(row)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {rows.length < matching.length && (
        <div class="toolbar">
          <button type="button" onClick={() => setPages(pages + 1)}>
            Show more
          </button>
          <span class="soft small">
            Selection covers the {rows.length} entries shown. Sort or filter to find the others.
          </span>
        </div>
      )}
    </div>
  )
}

function NameCell({ row: { icon, href, name, remark, modifiedMs } }: { row: Row }) {
  return (
    <th scope="row">
      <div class="entry">
        {icon}
        <div>
          <a class="name" href={href}>
            {printable(name)}
          </a>
          {modifiedMs !== undefined && <small class="on-phone">{moment(modifiedMs)}</small>}
          {remark}
        </div>
      </div>
    </th>
  )
}

/** Macs store accents decomposed, and keyboards type them composed. */
const searchable = (text: string): string => text.normalize().toLowerCase()

/** Sizes and dates start with the largest. */
function nextOrder(order: Order, by: Order['by']): Order {
  return { by, sign: (order.by === by ? order.sign < 0 : by === 'name') ? 1 : -1 }
}

/** The entry to which an arrow key leads. In a grid, up and down skip a line of tiles. */
function nextIndex(key: string, at: number, links: readonly HTMLElement[]): number | undefined {
  if (!key.startsWith('Arrow')) return undefined
  const topOf = (link: HTMLElement | undefined) => link?.getBoundingClientRect().top
  const line = links.findIndex((link) => topOf(link) !== topOf(links[0]))
  const step = key === 'ArrowDown' || key === 'ArrowUp' ? Math.max(1, line) : 1
  const next = at < 0 ? 0 : at + (key === 'ArrowDown' || key === 'ArrowRight' ? step : -step)
  return Math.max(0, Math.min(links.length - 1, next))
}
