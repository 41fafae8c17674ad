/** Folder listing, with thumbnails for images. */
import { sized } from '@cairn/core'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { Content, Entry } from '../state/browse.ts'
import { linkTo } from '../state/links.ts'
import { kindOf } from '../text/file-kinds.ts'
import { printable } from '../text/printable.ts'
import { below, hashOf, type Route, titleOf } from '../text/route.ts'

/** Larger pictures are drawn only when they are opened. */
const TILE_BYTES_MAX = 12_000_000

export function Folder({ at, content }: { at: Route; content: Content }) {
  const { entries, more } = content
  const isTile = (entry: Entry): boolean =>
    entry.type === 'file' && kindOf(entry.name) === 'picture' && (entry.size ?? 0) <= TILE_BYTES_MAX
  const tiles = entries.filter(isTile)
  const rest = entries.filter((entry) => !isTile(entry))
  return (
    <>
      {entries.length === 0 && <p class="soft">This folder is empty.</p>}
      <ul class="entries">
        {rest.map((entry) => (
          <li key={entry.name}>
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
          <Tile key={name} root={content.root} at={below(at, name)} />
        ))}
      </ul>
      {more && <p class="soft">Showing the first {entries.length} entries.</p>}
    </>
  )
}

/** A thumbnail. It gets its own link when it scrolls into view, so its address opens no other file. */
function Tile({ root, at }: { root: Content['root']; at: Route }) {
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
