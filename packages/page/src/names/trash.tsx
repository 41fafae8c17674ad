/** Dialog with what can be restored: entries of the trash, and deleted objects of a versioned bucket. */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import type { TrashEntry } from '@cairn/client'
import { counted, isGuardedBucket, sized } from '@cairn/core'
import { ArchiveRestore, FolderInput, Trash2, Undo2 } from 'lucide'
import { useState } from 'preact/hooks'
import { useAction, useLoaded } from '../controls/action.tsx'
import { Dialog } from '../controls/dialog.tsx'
import { FileIcon, Icon } from '../controls/icon.tsx'
import { Empty } from '../controls/layout.tsx'
import { RecordRow } from '../controls/records.tsx'
import { entryAt, names, trash } from '../state/names.ts'
import { type DeletedObject, deletedBelow } from '../state/object-versions.ts'
import { isOwner } from '../state/state.ts'
import type { Route } from '../text/route.ts'
import { day, moment } from '../text/times.ts'
import { moveBack } from '../writes/move.ts'
import { purgeEntry, restoreEntry, restoreVersion, type WritableBucket } from '../writes/restore.ts'
import { mayWrite } from '../writes/write.ts'
import { inDialog } from './perform.ts'

/** Entries that are shown at first, and that each request for more adds. */
const PAGE_ENTRIES = 200

function titleOf({ action, label, encrypted }: TrashEntry): string {
  if (action === 'remove' && names.value?.some(({ name }) => name === label)) return `An earlier ${label}`
  if (action === 'remove') return `Removed ${label.startsWith(HIDDEN_PREFIX) ? 'encrypted items' : label}`
  return `${action === 'move' ? 'Moved' : 'Deleted'} ${encrypted ? 'encrypted files' : label}`
}

/**
 * @param at a folder; by default the trash of all names is shown
 * @param bucket set if the user may change it
 */
export function DeletedItems({ at, bucket }: { at?: Route; bucket?: WritableBucket | undefined }) {
  const { run, isBusy, status } = useAction()
  const [shown, setShown] = useState(PAGE_ENTRIES)
  const ref = at && entryAt(at)?.ref
  const entries = trash.value.filter(({ name }) => at === undefined || name === ref?.name)
  const prefix = at?.path.map((name) => `${name}/`).join('') ?? ''
  const { value: objects, failure } = useLoaded(
    async (signal) =>
      ref?.root && isGuardedBucket(ref.metadata)
        ? await deletedBelow(ref.root, prefix, signal)
        : { all: [], more: false },
    [`${ref?.root}`]
  )
  const purge = (entry: TrashEntry) => run(inDialog(purgeEntry(entry, titleOf(entry))))
  const restoreObject = (into: WritableBucket, object: DeletedObject) =>
    run(inDialog(restoreVersion(into, object, { shown: undefined, text: `Restored ${object.key}.` })))
  const restore = { label: 'Restore', icon: ArchiveRestore }
  const rowOf = (entry: TrashEntry) => {
    const [isMove, isRemoval] = [entry.action === 'move', entry.action === 'remove']
    const isLocked = (entry.names ?? [entry.name]).some((name) => name.startsWith(HIDDEN_PREFIX))
    return (
      <RecordRow
        key={entry.id}
        icon={<Icon of={isMove ? FolderInput : Trash2} />}
        title={titleOf(entry)}
        details={[
          at === undefined && !isRemoval && `in ${entry.name}`,
          counted(entry.objects, isRemoval ? 'item' : 'file'),
          // The size of a removed folder that was written by key is not recorded.
          !isMove && !(isRemoval && entry.bytes === 0) && sized(entry.bytes),
          `until ${day(entry.expiresMs)}`
        ]}
        isBusy={isBusy}
        actions={[
          mayWrite(entry.name) && {
            ...(isMove ? { label: 'Move back', icon: Undo2 } : restore),
            run: () => run(inDialog((isMove ? moveBack : restoreEntry)(entry)))
          },
          !isMove &&
            !isLocked &&
            isOwner.value && { label: 'Purge', icon: Trash2, isDanger: true, run: () => purge(entry) }
        ]}
      />
    )
  }
  const sectionOf = (ofMoves: boolean, heading: string) => {
    const some = entries.filter(({ action }) => (action === 'move') === ofMoves)
    if (some.length === 0) return null
    return (
      <section aria-label={heading}>
        <h3>{heading}</h3>
        <ol class="records">{some.slice(0, shown).map(rowOf)}</ol>
        {some.length > shown && (
          <button type="button" onClick={() => setShown(shown + PAGE_ENTRIES)}>
            Show more
          </button>
        )}
      </section>
    )
  }
  return (
    <Dialog title="Deleted items" isWide>
      {failure}
      {entries.length === 0 && objects?.all.length === 0 && (
        <Empty icon={Trash2} title="Nothing to restore">
          Deletions and moves can be undone here for seven days.
        </Empty>
      )}
      {sectionOf(false, 'Trash')}
      {objects !== undefined && objects.all.length > 0 && (
        <section>
          <h3>Stored as earlier versions</h3>
          <ol class="records">
            {objects.all.map((object) => (
              <RecordRow
                key={object.key}
                icon={<FileIcon name={object.key} type={object.key.endsWith('/') ? 'directory' : 'file'} />}
                title={object.key.slice(prefix.length) || object.key}
                details={[sized(object.size), `deleted ${moment(object.deletedMs)}`]}
                isBusy={isBusy}
                actions={[bucket !== undefined && { ...restore, run: () => restoreObject(bucket, object) }]}
              />
            ))}
          </ol>
        </section>
      )}
      {objects?.more && <p class="soft">Not all was searched. Open a subfolder to see its deleted items.</p>}
      {sectionOf(true, 'Recent moves')}
      {status}
    </Dialog>
  )
}
