/** Folder listing, with thumbnails for images. */
import { sized } from '@cairn/core'
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { Content } from '../state/browse.ts'
import { mayEdit } from '../state/editing.ts'
import { linkTo } from '../state/links.ts'
import { type Entry, listFolder, naturalOrder, PAGE_ENTRIES } from '../state/listing.ts'
import { client } from '../state/state.ts'
import { kindOf } from '../text/file-kinds.ts'
import { printable } from '../text/printable.ts'
import { below, hashOf, type Route, titleOf } from '../text/route.ts'
import { useLoaded } from './action.tsx'
import { FolderActions } from './folder-actions.tsx'

/** Larger images are drawn only when they are opened. */
const TILE_BYTES_MAX = 12_000_000

const ORDERS: Record<string, (a: Entry, b: Entry) => number> = {
  name: () => 0,
  size: (a, b) => (b.size ?? 0) - (a.size ?? 0),
  date: (a, b) => (b.modifiedMs ?? 0) - (a.modifiedMs ?? 0)
}
const folderFirst = (a: Entry, b: Entry): number =>
  Number(b.type === 'directory') - Number(a.type === 'directory')

export function Folder({ at, content }: { at: Route; content: Content }) {
  const [filter, setFilter] = useState('')
  const [order, setOrder] = useState('name')
  const [limit, setLimit] = useState(PAGE_ENTRIES)
  const [chosen, setChosen] = useState<readonly string[]>([])
  // One page is filtered here, by any part of the name. A larger folder is searched by prefix.
  const prefix = content.more ? filter : ''
  const { value: listing = content, failure } = useLoaded(
    async (signal) => {
      const isFirstPage = prefix === '' && limit === PAGE_ENTRIES
      if (isFirstPage || client.value === undefined) return content
      return await listFolder(client.value, content.cid, { prefix, limit, signal })
    },
    [content, prefix, limit]
  )
  const entries = listing.entries
    .filter(({ name }) => name.toLowerCase().includes(filter.toLowerCase()))
    .sort((a, b) => folderFirst(a, b) || ORDERS[order]?.(a, b) || naturalOrder(a.name, b.name))
  const selected = entries.filter(({ name }) => chosen.includes(name))
  const searchLabel = content.more ? 'Search by the start of the name' : 'Filter by name'
  const isEditable = mayEdit(at)
  const checkbox = (name: string) =>
    isEditable && (
      <input
        type="checkbox"
        aria-label={`Select ${name}`}
        checked={chosen.includes(name)}
        onChange={() =>
          setChosen(chosen.includes(name) ? chosen.filter((one) => one !== name) : [...chosen, name])
        }
      />
    )
  const isTile = (entry: Entry): boolean =>
    entry.type === 'file' && kindOf(entry.name) === 'image' && (entry.size ?? 0) <= TILE_BYTES_MAX
  const tiles = entries.filter(isTile)
  const rest = entries.filter((entry) => !isTile(entry))
  return (
    <>
      {isEditable && <FolderActions at={at} selected={selected} />}
      <div class="buttons filter">
        {isEditable && (
          <input
            type="checkbox"
            aria-label="Select all"
            checked={selected.length > 0 && selected.length === entries.length}
            onChange={({ currentTarget }) =>
              setChosen(currentTarget.checked ? entries.map(({ name }) => name) : [])
            }
          />
        )}
        <input
          type="search"
          aria-label={searchLabel}
          placeholder={searchLabel}
          onInput={({ currentTarget }) => setFilter(currentTarget.value)}
        />
        <select aria-label="Sort" onChange={({ currentTarget }) => setOrder(currentTarget.value)}>
          {Object.keys(ORDERS).map((by) => (
            <option key={by} value={by}>
              By {by}
            </option>
          ))}
        </select>
      </div>
      {failure}
      {entries.length === 0 && <p class="soft">{filter === '' ? 'This folder is empty.' : 'No match.'}</p>}
      <ul class="entries">
        {rest.map((entry) => (
          <li key={entry.name}>
            {checkbox(entry.name)}
            <a href={hashOf(below(at, entry.name))}>
              {printable(entry.name)}
              {entry.type === 'directory' && '/'}
            </a>
            <span class="soft">{entry.type === 'file' && entry.size !== undefined && sized(entry.size)}</span>
          </li>
        ))}
      </ul>
      <ul class="tiles">
        {tiles.map(({ name }) => (
          <Tile key={name} root={content.root} at={below(at, name)}>
            {checkbox(name)}
          </Tile>
        ))}
      </ul>
      {listing.more && (
        <p class="buttons">
          <button type="button" class="quiet" onClick={() => setLimit(limit + PAGE_ENTRIES)}>
            Show more
          </button>
          <span class="soft small">Sorting and selection cover the {entries.length} entries shown.</span>
        </p>
      )}
    </>
  )
}

/** A thumbnail. It gets its own link when it scrolls into view, so its address opens no other file. */
function Tile({ root, at, children }: { root: Content['root']; at: Route; children: ComponentChildren }) {
  const item = useRef<HTMLLIElement>(null)
  const [isVisible, setVisible] = useState(false)
  useEffect(() => {
    const observer = new IntersectionObserver((changes) => {
      if (changes.some(({ isIntersecting }) => isIntersecting)) setVisible(true)
    })
    observer.observe(item.current as HTMLLIElement)
    return () => observer.disconnect()
  }, [])
  const link = useLink(isVisible ? root : undefined, at.path)
  return (
    <li ref={item}>
      {children}
      <a href={hashOf(at)}>
        {link !== undefined && <img src={link} alt={titleOf(at)} decoding="async" />}
        <span class="small" aria-hidden={link !== undefined}>
          {printable(titleOf(at))}
        </span>
      </a>
    </li>
  )
}

/** A signed link to the path. Undefined while it is requested, and if the node refuses. */
export function useLink(root: Content['root'] | undefined, path: readonly string[]): string | undefined {
  const target = [root, ...path].join('/')
  const { value: link } = useLoaded(async () => root && { target, url: await linkTo(root, path) }, [target])
  return link?.target === target ? link.url : undefined
}
