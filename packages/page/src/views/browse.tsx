/** File browser for one name: its contents, actions and earlier versions. */
import { CairnError } from '@cairn/core'
import { useEffect, useState } from 'preact/hooks'
import { type Content, contentAt, navigate, rootAt } from '../state/browse.ts'
import { downloadLink, linkTo } from '../state/links.ts'
import { client, node } from '../state/state.ts'
import { plainName } from '../state/unlock.ts'
import { isEncrypted } from '../text/file-kinds.ts'
import { printable } from '../text/printable.ts'
import { hashOf, type Route, titleOf } from '../text/route.ts'
import { Encrypted } from './encrypted.tsx'
import { Folder } from './folder.tsx'
import { CopyLink } from './links.tsx'
import { Trash } from './trash.tsx'
import { AddButtons, DropZone } from './upload.tsx'
import { namedAt, Remove, Versions } from './versions.tsx'
import { Viewer } from './viewer.tsx'

export function Browse({ at }: { at: Route }) {
  const root = rootAt(at)
  const hash = hashOf(at)
  const [read, setRead] = useState<{ of: string; content?: Content; error?: string; isLocked?: boolean }>()
  const { value: reader } = client
  useEffect(() => {
    if (root === undefined || reader === undefined) return
    const controller = new AbortController()
    contentAt(reader, { root, path: at.path }, controller.signal).then(
      (content) => setRead({ of: hash, content }),
      (cause: unknown) => {
        if (controller.signal.aborted) return
        setRead(
          CairnError.is(cause, 'WRONG_SECRET')
            ? { of: hash, isLocked: true }
            : { of: hash, error: (cause as Error).message }
        )
      }
    )
    return () => controller.abort()
  }, [reader, `${root}`, hash])
  // Content that was read for the previous route is not shown here.
  const { content, error, isLocked = false } = read?.of === hash ? read : {}
  const encrypted = isLocked || isEncrypted(content?.entries.map(({ name }) => name) ?? [])
  const named = encrypted ? namedAt(at) : undefined
  const title = named === undefined ? titleOf(at) : plainName(named)
  // The web UI uploads in the clear, so it must not replace encrypted content.
  const isReplaceable = at.at === 'name' && at.path.length === 0 && content !== undefined && !encrypted
  const into = isReplaceable ? at.title : undefined
  return (
    <section class="panel" aria-labelledby="browse">
      <Breadcrumbs at={at} title={title} />
      <DropZone {...(into === undefined ? {} : { into })}>
        {content !== undefined && <Actions at={at} content={content} encrypted={encrypted} />}
        {error !== undefined && <p class="bad">{error}</p>}
        {error === undefined && content === undefined && !isLocked && <p class="soft">Loading…</p>}
        {encrypted && <Encrypted key={hash} root={`${root}`} title={title} />}
        {isLocked && <Remove at={at} onDone={() => navigate(undefined)} />}
        {content?.type === 'directory' && !encrypted && <Folder key={hash} at={at} content={content} />}
        {content !== undefined && content.type !== 'directory' && <Viewer at={at} content={content} />}
        {into !== undefined && <AddButtons into={into} />}
      </DropZone>
      {at.at === 'name' && at.id === node.value?.network.owner && <Trash key={at.title} of={at.title} />}
      <Versions at={at} />
    </section>
  )
}

function Breadcrumbs({ at, title }: { at: Route; title: string }) {
  const steps = [at, ...at.path].map((_, i): Route => ({ ...at, path: at.path.slice(0, i) }))
  return (
    <nav class="crumbs" aria-label="Breadcrumb">
      <a href="#/">Files</a>
      {steps.slice(0, -1).map((step) => (
        <a key={hashOf(step)} href={hashOf(step)}>
          {printable(titleOf(step))}
        </a>
      ))}
      <h2 id="browse">{printable(title)}</h2>
    </nav>
  )
}

function Actions({ at, content, encrypted }: { at: Route; content: Content; encrypted: boolean }) {
  const isFolder = content.type === 'directory'
  const save = async (): Promise<void> => {
    const link = await linkTo(content.root, at.path)
    location.assign(downloadLink(link, isFolder ? `${titleOf(at)}.zip` : titleOf(at)))
  }
  return (
    <div class="buttons">
      {!encrypted && (
        <button type="button" class="quiet" onClick={save}>
          {isFolder ? 'Download as zip' : 'Download'}
        </button>
      )}
      {!encrypted && <CopyLink route={at} folder={isFolder} />}
      {at.path.length === 0 && <Remove at={at} onDone={() => navigate(undefined)} />}
    </div>
  )
}
