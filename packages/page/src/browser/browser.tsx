/** The file browser over a source: a folder as a table or grid, or a file with its preview. */
import { CairnError } from '@cairn/core'
import { Download, FolderOpen, ImageDown, TriangleAlert } from 'lucide'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { useLoaded, useNearScreen, useObjectUrl } from '../controls/action.tsx'
import { FileIcon, Icon } from '../controls/icon.tsx'
import { type Crumb, Empty, Heading, Loading } from '../controls/layout.tsx'
import { type Action, available } from '../controls/menu.tsx'
import { Table } from '../controls/table.tsx'
import { download } from '../state/download.ts'
import { LISTED_MAX, type Listing, PAGE_ENTRIES } from '../state/listing.ts'
import type { Item, Source } from '../state/source.ts'
import { mayLoadOriginals, thumbnailOf } from '../state/thumbnails.ts'
import { kindOf } from '../text/file-kinds.ts'
import { printable } from '../text/printable.ts'
import { sentence } from '../text/verdict.ts'
import { Viewer } from './viewer.tsx'

export interface BrowserProps {
  source: Source
  /** The name of the source's root. */
  title: string
  path: readonly string[]
  hrefOf(path: readonly string[]): string
  section?: Crumb
  badge?: ComponentChildren
  /** The date of the files that have none of their own. */
  storedMs?: number | undefined
  /** Actions besides Download: on the open folder or file, and on entries of the folder. */
  actionsOfOpen?(item: Item): { primary?: Action | false; menu: Action[] }
  actionsOf?(items: readonly Item[]): Action[]
  /** Further columns of a folder's table. */
  columns?: Record<string, (item: Item) => ComponentChildren>
  /** Rendered in an open folder. */
  children?: ComponentChildren
}

/** Each item is a download of its own, and browsers drop those beyond ten in quick succession. */
const DOWNLOADS_MAX = 10

export function downloadOf(rows: readonly { isFolder?: boolean }[], run: () => unknown): Action | false {
  const label = rows.length === 1 && rows[0]?.isFolder ? 'Download as zip' : 'Download'
  return rows.length <= DOWNLOADS_MAX && { label, icon: Download, run }
}

export function downloadAction(source: Source, items: readonly Item[]): Action | false {
  const rows = items.map(({ type }) => ({ isFolder: type === 'directory' }))
  return items.every(({ type }) => type !== 'symlink') && downloadOf(rows, () => download(source, items))
}

/** Its state belongs to one path, so the caller must key it by the path. */
export function Browser(props: BrowserProps) {
  const { source, title, path, hrefOf, section, badge } = props
  const [query, setQuery] = useState({ prefix: '', limit: PAGE_ENTRIES })
  const {
    value: listing,
    error,
    reload
  } = useLoaded((signal) => source.list(path, query, signal), [source, query])
  const steps = [title, ...path].map((label, depth) => ({ label, href: hrefOf(path.slice(0, depth)) }))
  const name = path.at(-1) ?? title
  const item = listing && { ...listing, name, path, modifiedMs: listing.modifiedMs ?? props.storedMs }
  const save = item && downloadAction(source, [item])
  const { primary, menu = [] } = (item && props.actionsOfOpen?.(item)) ?? {}
  return (
    <>
      <Heading
        title={name}
        parents={[...(section ? [section] : []), ...steps.slice(0, -1)]}
        badge={badge}
        primary={primary || save}
        menu={primary ? menu.toSpliced(2, 0, ...available(save)) : menu}
      />
      {error !== undefined ? (
        <Failure error={error} retry={reload} parent={steps.at(-2) ?? section} />
      ) : item === undefined ? (
        <Loading />
      ) : item.type === 'directory' ? (
        <Folder {...props} listing={item} query={query} setQuery={setQuery} />
      ) : (
        <Viewer source={source} file={item} hrefOf={hrefOf} />
      )}
    </>
  )
}

interface FailureProps {
  error: Error
  retry?(): void
  /** Where the user can go on from something that does not exist. */
  parent?: Crumb | undefined
}

export function Failure({ error, retry, parent }: FailureProps) {
  const isMissing = CairnError.is(error, 'NOT_FOUND')
  return (
    <div class="card" role="alert">
      <Empty icon={TriangleAlert} title={isMissing ? 'Not found' : 'This cannot be shown'}>
        {isMissing ? 'It may have been moved or deleted.' : printable(sentence(error.message))}
      </Empty>
      <p class="buttons way-out">
        {isMissing && parent && (
          <a class="button" href={parent.href}>
            Back to {printable(parent.label)}
          </a>
        )}
        {!isMissing && retry && (
          <button type="button" onClick={retry}>
            Try again
          </button>
        )}
      </p>
    </div>
  )
}

interface FolderProps extends BrowserProps {
  listing: Listing
  query: { prefix: string; limit: number }
  setQuery(query: FolderProps['query']): void
}

const isImage = ({ type, name }: Pick<Item, 'type' | 'name'>) => type === 'file' && kindOf(name) === 'image'

function Folder({
  source,
  path,
  hrefOf,
  storedMs,
  actionsOf,
  columns = {},
  listing,
  query,
  setQuery,
  children
}: FolderProps) {
  const [needsConsent, setNeedsConsent] = useState(false)
  // One page is filtered by any part of the name. A larger folder is searched by prefix.
  const [isLarge] = useState(listing.more)
  const rows = listing.entries.map((entry) => ({
    ...entry,
    key: `${entry.type} ${entry.name}`,
    path: [...path, entry.name],
    href: hrefOf([...path, entry.name]),
    icon: <FileIcon {...entry} />,
    isFolder: entry.type === 'directory',
    modifiedMs: entry.modifiedMs ?? storedMs
  }))
  const [prefersGrid] = useState(2 * rows.filter(isImage).length > rows.length)
  return (
    <>
      {children}
      {needsConsent && !mayLoadOriginals.value && <Consent />}
      <Table
        rows={rows}
        columns={columns}
        actionsOf={(items) => available(downloadAction(source, items), ...(actionsOf?.(items) ?? []))}
        empty={<Empty icon={FolderOpen} title="This folder is empty" />}
        tile={(row) => <Tile source={source} item={row} onNeedsConsent={() => setNeedsConsent(true)} />}
        prefersGrid={prefersGrid}
        onSearch={isLarge || listing.more ? (prefix) => setQuery({ prefix, limit: PAGE_ENTRIES }) : undefined}
      />
      {listing.more && (
        <p class="buttons">
          {query.limit < LISTED_MAX && (
            <button type="button" onClick={() => setQuery({ ...query, limit: query.limit + PAGE_ENTRIES })}>
              Show more
            </button>
          )}
          <span class="soft small">
            Sorting and selection cover the {rows.length} entries shown. Search to find the others.
          </span>
        </p>
      )}
    </>
  )
}

function Consent() {
  const agree = (): void => {
    mayLoadOriginals.value = true
  }
  return (
    <div class="banner">
      <Icon of={ImageDown} />
      <p>Some photos have no preview yet. Making one downloads the photo.</p>
      <button type="button" onClick={agree}>
        Make previews
      </button>
    </div>
  )
}

/** Holds its thumbnail only while it is near the screen. If none can be had, it shows an icon. */
function Tile({ source, item, onNeedsConsent }: { source: Source; item: Item; onNeedsConsent(): void }) {
  const [frame, isNear] = useNearScreen<HTMLDivElement>(isImage(item))
  const { value } = useLoaded(
    async (signal) => {
      const thumbnail = isNear ? await thumbnailOf(source, item, signal) : undefined
      if (thumbnail !== 'needs-consent') return thumbnail
      onNeedsConsent()
      return undefined
    },
    [isNear, `${item.cid}`, mayLoadOriginals.value]
  )
  const url = useObjectUrl(value)
  return (
    <div class="frame" ref={frame}>
      {url === undefined ? <FileIcon {...item} /> : <img src={url} alt="" />}
    </div>
  )
}
