/** Actions on names and pins themselves: earlier states, bucket settings, replacement and removal. */
import type { Ref } from '@cairn/client'
import { CairnError, counted } from '@cairn/core'
import { History, Replace, Settings, Trash } from 'lucide'
import { useState } from 'preact/hooks'
import { confirmed, Dialog, openDialog } from '../controls/dialog.tsx'
import { type Action, available } from '../controls/menu.tsx'
import { mayWrite } from '../state/editing.ts'
import { loadNames, type NameEntry } from '../state/names.ts'
import { isOwner, node, route } from '../state/state.ts'
import { connected, reader } from '../state/unlock.ts'
import { chooseFiles, put } from '../state/uploads.ts'
import { hashOfSection } from '../text/route.ts'
import type { Dropped } from '../text/upload-names.ts'
import { BucketSettingsDialog } from './bucket-settings.tsx'
import { described } from './edit.tsx'
import { unlockToUpload } from './unlock.tsx'
import { EarlierStates, pinnedStates } from './versions.tsx'

/** A removal waits for a quorum, ms. */
const REMOVE_MS = 60_000

export function nameActions(entries: readonly NameEntry[]): Action[] {
  const only = entries.length === 1 ? entries[0] : undefined
  const ref = only?.ref
  const isBucket = ref && ref.owner === node.value?.network.owner && !ref.hiddenAs && !only.isLocked
  const mayRemove = entries.every((entry) => (entry.ref ? mayWrite(entry.route.title) : isOwner.value))
  const settings = (bucket: string) => () => openDialog(<BucketSettingsDialog bucket={bucket} />)
  return available(
    ref && {
      label: 'Earlier states',
      icon: History,
      run: () => openDialog(<EarlierStates at={only.route} />)
    },
    isBucket && isOwner.value && { label: 'Bucket settings', icon: Settings, run: settings(ref.name) },
    mayRemove && {
      label: 'Remove',
      icon: Trash,
      isDanger: true,
      shortcut: 'Delete',
      run: () => openDialog(<Remove entries={entries} />)
    }
  )
}

export function replaceAction(name: string, kind: 'files' | 'folder'): Action {
  const replace = async (files: Dropped[]): Promise<void> => {
    const what = files.length === 1 ? `the single file "${files[0]?.path}"` : counted(files.length, 'file')
    const text = `It will contain only ${what}. Its current contents are not merged in.`
    if (await confirmed({ title: `Replace everything in "${name}"?`, text, action: 'Replace' }))
      await put(files, unlockToUpload, name)
  }
  return { label: 'Replace contents', icon: Replace, run: () => chooseFiles(kind, replace) }
}

/** Removes it for good. */
export async function removeEntry(entry: NameEntry): Promise<void> {
  const { ref, root, pin, route } = entry
  if (ref === undefined) return await connected(reader).pins.rm(root, pin?.name ? { name: pin.name } : {})
  await checkOwner(entry)
  await connected().refs.rm(route.title, { signal: AbortSignal.timeout(REMOVE_MS) })
}

/** A removal is by name alone, and must not hit another owner's name of the same spelling. */
async function checkOwner({ ref, route: { title } }: NameEntry): Promise<void> {
  if (ref === undefined) return
  const { refs } = connected()
  if (!(await refs.owners()).includes(ref.owner) || (await refs.get(title)).owner !== ref.owner)
    throw new Error(`"${ref.name}" belongs to ${ref.owner}. Only its owner can remove it.`)
}

/** The list may be older than a name, so each name is read again. */
async function trashEntries(entries: readonly NameEntry[]): Promise<void> {
  const { refs, trash } = connected()
  const names: Ref[] = []
  for (const entry of entries) {
    await checkOwner(entry)
    const { ref } = entry
    if (ref !== undefined) names.push(await refs.get(ref.hiddenAs ?? ref.name, { latest: true }))
  }
  const pins = entries.flatMap(({ pin }) => pin ?? [])
  await trash.remove({ names: names.filter(({ root }) => root !== undefined), pins })
}

/** Any other failure does not count, because lost content must stay removable. */
function needsOtherKey({ isLocked, root }: NameEntry, signal: AbortSignal): Promise<boolean> | boolean {
  return (
    isLocked ||
    connected(reader)
      .getBlock(root, { signal, decrypt: true })
      .then(
        () => false,
        (error: unknown) => CairnError.is(error, 'WRONG_SECRET')
      )
  )
}

function Remove({ entries }: { entries: readonly NameEntry[] }) {
  const [needsForce, setNeedsForce] = useState(entries.some(({ isLocked }) => isLocked))
  const isPrivate = node.value?.network.owner !== undefined
  // A restricted token cannot put whole names in the trash.
  const [isPermanent, setIsPermanent] = useState(!isOwner.value)
  const remove = async (): Promise<'stay' | undefined> => {
    const signal = AbortSignal.timeout(REMOVE_MS)
    if (
      !needsForce &&
      isPrivate &&
      (await Promise.all(entries.map((one) => needsOtherKey(one, signal)))).includes(true)
    ) {
      setNeedsForce(true)
      return 'stay'
    }
    try {
      if (isPermanent) for (const entry of entries) await removeEntry(entry)
      else await trashEntries(entries)
      if (typeof route.value !== 'string') location.hash = hashOfSection('Files')
      return undefined
    } finally {
      await loadNames()
    }
  }
  return (
    <Dialog title={`Remove ${described(entries)}?`} action="Remove" isDanger submit={remove}>
      {isPermanent ? (
        <p>
          It is removed from all nodes, and does not go to the trash. Data that other names also use stays.
        </p>
      ) : (
        <p>It can be restored under Deleted items for seven days.</p>
      )}
      {isOwner.value && (
        <label class="choice">
          <input type="checkbox" onChange={(event) => setIsPermanent(event.currentTarget.checked)} />
          Delete permanently, to free its space
        </label>
      )}
      {entries.some((entry) => pinnedStates(entry).length > 0) && (
        <p>Its earlier states stay and use space. They appear as separate rows, where you can remove them.</p>
      )}
      {needsForce && (
        <label class="choice warn">
          <input type="checkbox" required />
          This browser cannot decrypt it, so it may be another person's. Remove it anyway.
        </label>
      )}
    </Dialog>
  )
}
