/** The file browser for a name or pin of this network, with the actions that the user's token allows. */
import { parseCid } from '@cairn/blocks'
import { CairnError, facetsOf, isGuardedBucket } from '@cairn/core'
import { FolderPlus, FolderUp, History, Lock, Network, Trash2, Upload } from 'lucide'
import { Browser, Failure } from '../browser/browser.tsx'
import { useLoaded } from '../controls/action.tsx'
import { openDialog } from '../controls/dialog.tsx'
import { Icon } from '../controls/icon.tsx'
import { DropZone, Heading, Loading } from '../controls/layout.tsx'
import { type Action, available } from '../controls/menu.tsx'
import { editActions, newFolder, upload } from '../names/edit.tsx'
import { shareAction } from '../names/links.tsx'
import { nameActions, replaceAction } from '../names/name-actions.tsx'
import { ObjectVersions } from '../names/object-versions.tsx'
import { DeletedItems } from '../names/trash.tsx'
import { UnlockPage } from '../names/unlock.tsx'
import { UploadNotice } from '../names/upload-notice.tsx'
import { EntryCopies } from '../network/copies.tsx'
import { showHolders } from '../network/holders.tsx'
import type { Cid } from '../state/listing.ts'
import { entryAt, listed, type NameEntry, names } from '../state/names.ts'
import { openSource } from '../state/open-source.ts'
import type { Item } from '../state/source.ts'
import { encryptionKey, node, rights } from '../state/state.ts'
import { connected, reader } from '../state/unlock.ts'
import { chooseFiles, droppedIn } from '../state/uploads.ts'
import { hashOf, hashOfSection, type Route, type Section } from '../text/route.ts'
import { nameOfState } from '../text/versions.ts'
import { mayWrite } from '../writes/write.ts'

/** An earlier state belongs to the section of its name. */
export function sectionAt(at: Route): Section {
  const { key, name = at.title } = entryAt(at) ?? {}
  return listed.value.find((one) => one.key === key || one.name === nameOfState(name))?.section ?? 'Files'
}

async function rootAt({ id: owner, title: name }: Route, signal: AbortSignal): Promise<Cid> {
  const [ref] = await connected().refs.list({ owner, name, signal })
  if (ref?.root === undefined) throw new CairnError('NOT_FOUND', 'there is no such name')
  return ref.root
}

/** The caller keys it by the name, so that the content of one is never shown for another. */
export function Browse({ at }: { at: Route }) {
  const entry = entryAt(at)
  const rootText = at.at === 'cid' ? at.id : entry?.root.toString()
  // A stranger's name is in no list, but its address names the owner.
  const isUnlisted = rootText === undefined && names.value !== undefined
  const {
    value: opened,
    error,
    reload
  } = useLoaded(
    async (signal) => {
      const listedRoot = rootText === undefined ? undefined : parseCid(rootText)
      const root = isUnlisted ? await rootAt(at, signal) : listedRoot
      return root && { root, source: await openSource(root, signal) }
    },
    [reader.value, rootText, isUnlisted, rights.value]
  )
  const title = entry?.name ?? at.title
  const section = { label: sectionAt(at), href: hashOfSection(sectionAt(at)) }
  if (opened === undefined) {
    return (
      <>
        <Heading title={title} parents={[section]} menu={entry && error ? nameActions([entry]) : []} />
        {CairnError.is(error, 'WRONG_SECRET') ? (
          <UnlockPage />
        ) : error ? (
          <Failure error={error} retry={reload} parent={section} />
        ) : (
          <Loading />
        )}
      </>
    )
  }
  const { root, source } = opened
  const isPlain = source.link !== undefined
  const ref = entry?.ref?.owner === node.value?.network.owner ? entry?.ref : undefined
  const secret = isPlain ? undefined : encryptionKey.value
  // A backup has its own writer.
  const writable =
    ref && mayWrite(ref.name) && section.label !== 'Backups' ? { name: ref.name, secret } : undefined
  // The web UI adds files to a name only in the clear, so in encrypted content it only restores.
  const bucket = isPlain ? writable?.name : undefined
  const folder = bucket === undefined ? undefined : { bucket, path: at.path }
  const hasVersions = ref !== undefined && isGuardedBucket(ref.metadata)

  const share = ({ path }: Item) => shareAction({ root, path, rootName: title, isEncrypted: !isPlain })
  // Nodes cannot tell which blocks of encrypted content belong to one file.
  const contentOf = ({ name, path, cid }: Item) =>
    isPlain ? { name, root: cid ?? [root, ...path].join('/') } : { name: title, root }
  const holders = (item: Item) => ({
    label: 'Show copies',
    icon: Network,
    run: () => showHolders(contentOf(item))
  })
  const versions = ({ type, path }: Item): Action | false =>
    hasVersions &&
    type === 'file' && {
      label: 'Versions',
      icon: History,
      run: () => openDialog(<ObjectVersions at={{ ...at, path }} bucket={writable} />)
    }
  const actionsOf = (items: readonly Item[]): Action[] => {
    const only = items.length === 1 ? items[0] : undefined
    const edits = bucket === undefined ? [] : editActions(bucket, items)
    return available(only && share(only), only && versions(only), only && holders(only), ...edits)
  }
  const actionsOfOpen = (item: Item) => {
    const isFolder = item.type === 'directory'
    const into = isFolder && folder
    const choose = (kind: 'files' | 'folder') => () =>
      into && chooseFiles(kind, (files) => upload(into, files))
    const ofName = entry !== undefined && at.path.length === 0
    const deleted = () => openDialog(<DeletedItems at={at} bucket={writable} />)
    return {
      primary: into ? { label: 'Upload', icon: Upload, run: choose('files') } : (false as const),
      menu: available(
        into && { label: 'Upload a folder', icon: FolderUp, run: choose('folder') },
        into && { label: 'New folder', icon: FolderPlus, run: () => newFolder(into) },
        share(item),
        at.path.length > 0 && versions(item),
        holders(item),
        isFolder && ref && { label: 'Deleted items', icon: Trash2, run: deleted },
        ofName && bucket !== undefined && replaceAction(entry, isFolder ? 'folder' : 'files'),
        ...(ofName ? nameActions([entry]) : [])
      )
    }
  }
  return (
    <Browser
      key={hashOf(at)}
      source={source}
      title={title}
      path={at.path}
      hrefOf={(path) => hashOf({ ...at, path })}
      section={section}
      badge={!isPlain && <EncryptedBadge />}
      storedMs={storedMsOf(entry)}
      columns={
        entry ? { Copies: (item) => <EntryCopies content={contentOf(item)} replicas={entry.replicas} /> } : {}
      }
      actionsOf={actionsOf}
      actionsOfOpen={actionsOfOpen}
    >
      {folder && <UploadNotice isEncrypted={false} />}
      {folder && (
        <DropZone
          label={`Drop to upload into ${at.path.at(-1) ?? title}`}
          onDrop={async (data) => upload(folder, await droppedIn(data))}
        />
      )}
    </Browser>
  )
}

/** After an edit by key, the time of the name says nothing of its other entries. */
function storedMsOf(entry: NameEntry | undefined): number | undefined {
  const hasEdits = facetsOf(entry?.ref?.metadata).bucket?.dedup !== undefined
  return entry?.bytes === undefined && hasEdits ? undefined : entry?.putMs
}

function EncryptedBadge() {
  return (
    <span class="badge">
      <Icon of={Lock} />
      Encrypted
    </span>
  )
}
