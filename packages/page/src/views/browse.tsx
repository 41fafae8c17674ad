/** File browser for one name: its contents, actions and earlier versions. */
import { useEffect, useState } from 'preact/hooks'
import { type Content, contentAt, go, rootAt } from '../state/browse.ts'
import { linkTo, savedAs } from '../state/links.ts'
import { client } from '../state/state.ts'
import { isEncrypted } from '../text/file-kinds.ts'
import { printable } from '../text/printable.ts'
import { hashOf, type Route, titleOf } from '../text/route.ts'
import { Folder } from './folder.tsx'
import { CopyLink } from './links.tsx'
import { AddButtons, DropZone } from './upload.tsx'
import { Remove, Versions } from './versions.tsx'
import { Viewer } from './viewer.tsx'

export function Browse({ at }: { at: Route }) {
  const root = rootAt(at)
  const here = hashOf(at)
  const [read, setRead] = useState<{ of: string; content?: Content; error?: string }>()
  const { value: node } = client
  useEffect(() => {
    if (root === undefined || node === undefined) return
    const gone = new AbortController()
    contentAt(node, { root, path: at.path }, gone.signal).then(
      (content) => setRead({ of: here, content }),
      (cause: Error) => {
        if (!gone.signal.aborted) setRead({ of: here, error: cause.message })
      }
    )
    return () => gone.abort()
  }, [node, `${root}`, here])
  // Content that was read for the previous place is not shown here.
  const { content, error } = read?.of === here ? read : {}
  const encrypted = isEncrypted(content?.entries.map(({ name }) => name) ?? [])
  const into = at.at === 'name' && at.path.length === 0 ? at.title : undefined
  return (
    <section class="panel" aria-labelledby="browse">
      <Crumbs at={at} />
      <DropZone {...(into === undefined ? {} : { into })}>
        {content !== undefined && <Actions at={at} content={content} encrypted={encrypted} />}
        {error !== undefined && <p class="bad">{error}</p>}
        {error === undefined && content === undefined && <p class="soft">Loading…</p>}
        {encrypted && (
          <p>
            This is encrypted. On a computer that has the key, download it with <code>cairn get</code> or
            create a link with <code>cairn share</code>.
          </p>
        )}
        {content?.type === 'directory' && !encrypted && <Folder key={here} at={at} content={content} />}
        {content !== undefined && content.type !== 'directory' && <Viewer at={at} content={content} />}
        {into !== undefined && <AddButtons into={into} />}
      </DropZone>
      <Versions at={at} />
    </section>
  )
}

function Crumbs({ at }: { at: Route }) {
  const steps = [at, ...at.path].map((_, i): Route => ({ ...at, path: at.path.slice(0, i) }))
  return (
    <nav class="crumbs" aria-label="Breadcrumb">
      <a href="#/">Files</a>
      {steps.slice(0, -1).map((step) => (
        <a key={hashOf(step)} href={hashOf(step)}>
          {printable(titleOf(step))}
        </a>
      ))}
      <h2 id="browse">{printable(titleOf(at))}</h2>
    </nav>
  )
}

function Actions({ at, content, encrypted }: { at: Route; content: Content; encrypted: boolean }) {
  const isFolder = content.type === 'directory'
  const save = async (): Promise<void> => {
    const link = await linkTo(content.root, at.path)
    location.assign(savedAs(link, isFolder ? `${titleOf(at)}.zip` : titleOf(at)))
  }
  return (
    <div class="buttons">
      {!encrypted && (
        <button type="button" class="quiet" onClick={save}>
          {isFolder ? 'Download as zip' : 'Download'}
        </button>
      )}
      {!encrypted && <CopyLink place={at} folder={isFolder} />}
      {at.path.length === 0 && <Remove at={at} onDone={() => go(undefined)} />}
    </div>
  )
}
