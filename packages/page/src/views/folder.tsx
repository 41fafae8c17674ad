/** Folder listing, with thumbnails for images. */
import { sized } from '@cairn/core'
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { Content, Entry } from '../state/browse.ts'
import { mayEdit } from '../state/editing.ts'
import { linkTo } from '../state/links.ts'
import { kindOf } from '../text/file-kinds.ts'
import { printable } from '../text/printable.ts'
import { below, hashOf, type Route, titleOf } from '../text/route.ts'
import { FolderActions } from './folder-actions.tsx'

/** Larger pictures are drawn only when they are opened. */
const TILE_BYTES_MAX = 12_000_000

export function Folder({ at, content }: { at: Route; content: Content }) {
  const [filter, setFilter] = useState('')
  const [isBySize, setBySize] = useState(false)
  const [chosen, setChosen] = useState<readonly string[]>([])
  const entries = content.entries.filter(({ name }) => name.toLowerCase().includes(filter.toLowerCase()))
  if (isBySize) entries.sort((a, b) => (b.size ?? 0) - (a.size ?? 0))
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
    entry.type === 'file' && kindOf(entry.name) === 'picture' && (entry.size ?? 0) <= TILE_BYTES_MAX
  const tiles = entries.filter(isTile)
  const rest = entries.filter((entry) => !isTile(entry))
  return (
    <>
      {isEditable && <FolderActions at={at} selected={entries.filter(({ name }) => chosen.includes(name))} />}
      <div class="buttons filter">
        <input
          type="search"
          aria-label="Filter by name"
          placeholder="Filter by name"
          onInput={({ currentTarget }) => setFilter(currentTarget.value)}
        />
        <button type="button" class="quiet" onClick={() => setBySize(!isBySize)}>
          Sort by {isBySize ? 'name' : 'size'}
        </button>
      </div>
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
      {content.more && (
        <p class="soft">Only the first {content.entries.length} entries are shown and filtered.</p>
      )}
    </>
  )
}

/** A thumbnail. It gets its own link when it scrolls into view, so its address opens no other file. */
function Tile({ root, at, children }: { root: Content['root']; at: Route; children: ComponentChildren }) {
  const item = useRef<HTMLLIElement>(null)
  const [isSeen, setSeen] = useState(false)
  useEffect(() => {
    const observer = new IntersectionObserver((changes) => {
      if (changes.some(({ isIntersecting }) => isIntersecting)) setSeen(true)
    })
    observer.observe(item.current as HTMLLIElement)
    return () => observer.disconnect()
  }, [])
  const link = useLink(isSeen ? root : undefined, at.path)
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
  const [link, setLink] = useState<{ target: string; url: string }>()
  useEffect(() => {
    if (root === undefined) return
    linkTo(root, path).then(
      (url) => setLink({ target, url }),
      () => setLink(undefined)
    )
  }, [target])
  return link?.target === target ? link.url : undefined
}
