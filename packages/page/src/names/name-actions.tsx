/** Actions on names and pins themselves: rename, move, earlier states, settings, replacement and removal. */
import { CairnError } from '@cairn/core'
import { History, Replace, Settings, Trash } from 'lucide'
import { useState } from 'preact/hooks'
import type { Fields } from '../controls/action.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import { type Action, available } from '../controls/menu.tsx'
import { type NameEntry, sectionOfEntry } from '../state/names.ts'
import { isOwner, node, route } from '../state/state.ts'
import type { Report } from '../state/tasks.ts'
import { connected, reader } from '../state/unlock.ts'
import { chooseFiles } from '../state/uploads.ts'
import { hashOfSection, type Section } from '../text/route.ts'
import type { Dropped } from '../text/upload-names.ts'
import type { Selection } from '../writes/move.ts'
import { uploadOver } from '../writes/name-upload.ts'
import { isHidden, remnantsOf } from '../writes/remnants.ts'
import { hasLocks, removeNames } from '../writes/remove.ts'
import { described, mayWrite } from '../writes/write.ts'
import { BucketSettingsDialog } from './bucket-settings.tsx'
import { moveAction, renameAction } from './edit.tsx'
import { startWrite, submitWrite } from './perform.ts'
import { chosenIn, Remnants } from './remnants.tsx'
import { unlockToUpload } from './unlock.tsx'
import { EarlierStates, recordedStates } from './versions.tsx'

/** The longest wait for a root block that tells whose content it is, ms. */
const READ_MS = 60_000

export function nameActions(entries: readonly NameEntry[]): Action[] {
  const only = entries.length === 1 ? entries[0] : undefined
  const ref = only?.ref
  const isBucket = ref && ref.owner === node.value?.network.owner && !ref.hiddenAs && !only.isLocked
  const mayRemove = entries.every((entry) => (entry.ref ? mayWrite(entry.route.title) : isOwner.value))
  const settings = (bucket: string) => () => openDialog(<BucketSettingsDialog bucket={bucket} />)
  return available(
    ...moveActions(entries),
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

/** Keys, policies and schedules refer to buckets and backups by name, so those keep theirs. */
function moveActions(entries: readonly NameEntry[]): Action[] {
  if (!isOwner.value || !entries.every((entry) => sectionOfEntry(entry) === 'Files')) return []
  const selection: Selection = { type: 'names', items: entries }
  const hasHistory = entries.some((entry) => recordedStates(entry).length > 0)
  const hint = hasHistory ? 'The state before its last change does not come along.' : undefined
  const moving = { hint, onMoved: () => leaveFor('Files') }
  // Only a private network has folders that take files, and those are not encrypted.
  const hasTargets = node.value?.network.owner !== undefined && !entries.some(isHidden)
  return available(renameAction(selection, moving), hasTargets && moveAction(selection, moving))
}

/** Leaves the page of an item that has gone. */
function leaveFor(section: Section): void {
  if (typeof route.value !== 'string') location.hash = hashOfSection(section)
}

export function replaceAction(entry: NameEntry, kind: 'files' | 'folder'): Action {
  const replace = (files: Dropped[]) =>
    startWrite(`Uploading ${entry.name}`, uploadOver(entry, files, unlockToUpload))
  return { label: 'Replace contents', icon: Replace, run: () => chooseFiles(kind, replace) }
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
  const [section] = useState((entries[0] && sectionOfEntry(entries[0])) ?? 'Files')
  const isPrivate = node.value?.network.owner !== undefined
  // A restricted token cannot put whole names in the trash.
  const [isPermanent, setIsPermanent] = useState(!isOwner.value)
  const remnants = remnantsOf(entries)
  const remove = async (field: Fields, report: Report): Promise<'stay' | undefined> => {
    const signal = AbortSignal.timeout(READ_MS)
    if (
      !needsForce &&
      isPrivate &&
      (await Promise.all(entries.map((one) => needsOtherKey(one, signal)))).includes(true)
    ) {
      setNeedsForce(true)
      return 'stay'
    }
    const write = removeNames(entries, { isPermanent, chosen: chosenIn(field, remnants) })
    if (await submitWrite(write, report)) leaveFor(section)
    return undefined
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
      <Remnants remnants={remnants} />
      {section === 'Backups' && (
        <p class="soft small">
          A schedule on another machine must be ended there.
          {hasLocks() && " Your friends' machines keep locked states for up to 14 days."}
        </p>
      )}
      {isOwner.value && (
        <label class="choice">
          <input type="checkbox" onChange={(event) => setIsPermanent(event.currentTarget.checked)} />
          Delete permanently, to free its space
        </label>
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
