/** The dialog that moves items, with its folder picker. */
import { readNode } from '@cairn/blocks'
import { ChevronRight, CornerLeftUp, FolderPlus } from 'lucide'
import { useState } from 'preact/hooks'
import { type Fields, useLoaded } from '../controls/action.tsx'
import { Dialog, NameDialog, openDialog } from '../controls/dialog.tsx'
import { FileIcon, Icon } from '../controls/icon.tsx'
import { ActionButton, IconButton } from '../controls/menu.tsx'
import { LISTED_MAX, naturalOrder, PAGE_ENTRIES, RAW_CODEC } from '../state/listing.ts'
import { listed, type NameEntry } from '../state/names.ts'
import { treeSource } from '../state/source.ts'
import { isOwner, node } from '../state/state.ts'
import type { Report } from '../state/tasks.ts'
import { connected } from '../state/unlock.ts'
import { checkedName } from '../text/destination.ts'
import { printable } from '../text/printable.ts'
import { createFolder } from '../writes/create.ts'
import { move, parentOf, type Selection } from '../writes/move.ts'
import { described, goneError } from '../writes/write.ts'
import { submitWrite } from './perform.ts'

interface Folders {
  names: string[]
  more: boolean
}

/** Only the names of the network can be written by key. */
const writableNames = () => listed.value.filter(({ ref }) => ref && ref.owner === node.value?.network.owner)

/** What cannot be read now is not offered. */
async function topFolders(signal: AbortSignal): Promise<Folders> {
  const client = connected()
  const candidates = writableNames().filter(
    ({ section, root }) => section === 'Files' && root.code !== RAW_CODEC
  )
  const plainFolder = async ({ root, name }: NameEntry): Promise<string[]> => {
    if (await client.content.isEncrypted(root, { signal })) return []
    return readNode(root, await client.getBlock(root, { signal })).type === 'file' ? [] : [name]
  }
  const results = await Promise.allSettled(candidates.slice(0, PAGE_ENTRIES).map(plainFolder))
  return {
    names: results.flatMap((result) => (result.status === 'fulfilled' ? result.value : [])),
    more: candidates.length > PAGE_ENTRIES || results.some(({ status }) => status === 'rejected')
  }
}

async function foldersAt([bucket, ...path]: readonly string[], signal: AbortSignal): Promise<Folders> {
  if (bucket === undefined) return await topFolders(signal)
  const { root } = await connected().refs.get(bucket, { latest: true, signal })
  if (root === undefined) throw goneError(bucket)
  const options = { prefix: '', limit: LISTED_MAX }
  const { entries, more } = await treeSource(connected(), root).list(path, options, signal)
  return { names: entries.flatMap(({ type, name }) => (type === 'directory' ? name : [])), more }
}

interface Props {
  selection: Selection
  hint?: string | undefined
  onMoved?(): void
}

export function MoveDialog({ selection, hint, onMoved }: Props) {
  const { items } = selection
  const parent = parentOf(selection)
  const start = parent === undefined ? [] : [parent.bucket, ...parent.path]
  /** The path begins at the top level. Its last `added` names are new folders, which the move creates. */
  const [{ path, added }, setTarget] = useState({ path: start, added: 0 })
  const { value, failure } = useLoaded(
    async (signal) => ({ path, ...(added > 0 ? { names: [], more: false } : await foldersAt(path, signal)) }),
    [path]
  )
  const isLoaded = value?.path === path
  const isHere = path.join('/') === start.join('/')
  const folders = (isLoaded ? value.names : [])
    .filter((name) => !(isHere && items.some((item) => item.name === name)))
    .sort(naturalOrder)
  // The objects of a bucket have versions, tags and metadata, which do not leave it.
  const isInFiles =
    parent === undefined ||
    writableNames().some(({ name, section }) => name === parent.bucket && section === 'Files')
  const depthMin = isInFiles && isOwner.value ? 0 : 1
  const add = async (name: string, report: Report): Promise<void> => {
    if (path.length > 0) return setTarget({ path: [...path, checkedName(name)], added: added + 1 })
    await submitWrite(createFolder(undefined, name), report)
    setTarget({ path: [name], added: 0 })
  }
  const adding = () => openDialog(<NameDialog title="New folder" action="Create" submit={add} />)
  const up = () => setTarget({ path: path.slice(0, -1), added: Math.max(0, added - 1) })
  const submit = async (_: Fields, report: Report): Promise<void> => {
    const [bucket, ...inside] = path
    const to = bucket === undefined ? undefined : { bucket, path: inside }
    if (await submitWrite(move(selection, to), report)) onMoved?.()
  }
  return (
    <Dialog title={`Move ${described(items)}`} action="Move here" isDisabled={isHere} submit={submit}>
      <div class="picker">
        <div class="toolbar">
          {path.length > depthMin && <IconButton label="Parent folder" icon={CornerLeftUp} onClick={up} />}
          <strong aria-live="polite">{printable(path.join(' / ')) || 'Files'}</strong>
          <ActionButton action={{ label: 'New folder', icon: FolderPlus, run: adding }} />
        </div>
        <div class="folders">
          {failure}
          {folders.map((name) => (
            <button key={name} type="button" onClick={() => setTarget({ path: [...path, name], added })}>
              <FileIcon name={name} type="directory" />
              <span>{printable(name)}</span>
              <Icon of={ChevronRight} />
            </button>
          ))}
          {isLoaded && folders.length === 0 && <p class="empty soft">No folders in here.</p>}
          {isLoaded && value.more && <p class="empty soft">Not all folders are shown.</p>}
        </div>
      </div>
      {hint !== undefined && <p class="soft small">{hint}</p>}
    </Dialog>
  )
}
