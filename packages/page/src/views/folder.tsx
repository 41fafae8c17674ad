/** The entries of a folder: pictures to look at, and the rest by name. */
import { sized } from '@cairn/core'
import { useEffect, useState } from 'preact/hooks'
import type { Content, Entry } from '../state/browse.ts'
import { linkTo, urlBelow } from '../state/links.ts'
import { kindOf } from '../text/file-kinds.ts'
import { printable } from '../text/printable.ts'
import { below, hashOf, type Route } from '../text/route.ts'

/** Larger pictures are drawn only when they are opened. */
const TILE_BYTES_MAX = 12_000_000

export function Folder({ at, content }: { at: Route; content: Content }) {
  const { entries, more } = content
  const link = useLink(content.root)
  const isTile = (entry: Entry): boolean =>
    entry.type === 'file' && kindOf(entry.name) === 'picture' && (entry.size ?? 0) <= TILE_BYTES_MAX
  const tiles = link === undefined ? [] : entries.filter(isTile)
  const rest = entries.filter((entry) => link === undefined || !isTile(entry))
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
          <li key={name}>
            <a href={hashOf(below(at, name))}>
              <img
                src={urlBelow(link as string, [...at.path, name])}
                alt={name}
                loading="lazy"
                decoding="async"
              />
            </a>
          </li>
        ))}
      </ul>
      {more && <p class="soft">There are more: these are the first {entries.length}.</p>}
    </>
  )
}

/** A link to the root. Undefined until there is one, and where none is given. */
export function useLink(root: Content['root']): string | undefined {
  const [link, setLink] = useState<string>()
  useEffect(() => {
    linkTo(root).then(setLink, () => setLink(undefined))
  }, [`${root}`])
  return link
}
