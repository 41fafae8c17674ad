/** Actions on names and pins themselves: earlier states, bucket settings, replacement and removal. */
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

export async function removeEntry({ ref, root, pin, route: { title } }: NameEntry): Promise<void> {
  if (ref === undefined) return await connected(reader).pins.rm(root, pin?.name ? { name: pin.name } : {})
  const { refs } = connected()
  // The removal is by name alone, and must not hit another owner's name of the same spelling.
  if (!(await refs.owners()).includes(ref.owner) || (await refs.get(title)).owner !== ref.owner)
    throw new Error(`"${ref.name}" belongs to ${ref.owner}. Only its owner can remove it.`)
  await refs.rm(title, { signal: AbortSignal.timeout(REMOVE_MS) })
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
  const isTrashed = ({ isLocked }: NameEntry): boolean => isLocked && isPrivate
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
      for (const entry of entries) {
        const { ref, pin } = entry
        if (isTrashed(entry))
          await connected().trash.remove({ names: ref ? [ref] : [], pins: pin ? [pin] : [] })
        else await removeEntry(entry)
      }
      if (typeof route.value !== 'string') location.hash = hashOfSection('Files')
      return undefined
    } finally {
      await loadNames()
    }
  }
  return (
    <Dialog title={`Remove ${described(entries)}?`} action="Remove" isDanger submit={remove}>
      {entries.every(isTrashed) ? (
        <p>It can be restored under Deleted items for seven days.</p>
      ) : (
        <p>
          It is removed from all nodes, and does not go to the trash. Data that other names also use stays.
        </p>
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
