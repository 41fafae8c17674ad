/** Dialog with what can be restored: entries of the trash, and deleted objects of a versioned bucket. */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import type { TrashEntry } from '@cairn/client'
import { counted, isMarked, sized } from '@cairn/core'
import { ArchiveRestore, FolderInput, Trash2, Undo2 } from 'lucide'
import { useAction, useLoaded } from '../controls/action.tsx'
import { confirmed, Dialog } from '../controls/dialog.tsx'
import { FileIcon, Icon } from '../controls/icon.tsx'
import { Empty } from '../controls/layout.tsx'
import { RecordRow } from '../controls/records.tsx'
import { mayWrite, restoreTrash } from '../state/editing.ts'
import { entryAt, loadNames, trash } from '../state/names.ts'
import {
  type DeletedObject,
  deletedBelow,
  restoreVersion,
  type WritableBucket
} from '../state/object-versions.ts'
import { isOwner } from '../state/state.ts'
import { connected } from '../state/unlock.ts'
import type { Route } from '../text/route.ts'
import { day, moment } from '../text/times.ts'

/** Entries that are shown. Older ones appear as these are restored, purged or expire. */
const SHOWN_MAX = 200

function titleOf({ action, label, encrypted }: TrashEntry): string {
  if (action === 'remove') return `Removed ${label.startsWith(HIDDEN_PREFIX) ? 'encrypted items' : label}`
  return `${action === 'move' ? 'Moved' : 'Deleted'} ${encrypted ? 'encrypted files' : label}`
}

/**
 * @param at a folder; by default the trash of all names is shown
 * @param bucket set if the user may change it
 */
export function DeletedItems({ at, bucket }: { at?: Route; bucket?: WritableBucket | undefined }) {
  const { run, isBusy, status } = useAction(loadNames)
  const ref = at && entryAt(at)?.ref
  const entries = trash.value.filter(({ name }) => at === undefined || name === ref?.name)
  const prefix = at?.path.map((name) => `${name}/`).join('') ?? ''
  const { value: objects, failure } = useLoaded(
    async (signal) =>
      ref?.root && isMarked(ref.metadata)
        ? await deletedBelow(ref.root, prefix, signal)
        : { all: [], more: false },
    [`${ref?.root}`]
  )
  const purge = async (entry: TrashEntry): Promise<void> => {
    const text = `${titleOf(entry)}: it cannot be restored afterwards.`
    if (await confirmed({ title: 'Purge from the trash?', text, action: 'Purge' }))
      await run(() => connected().trash.purge(entry.id))
  }
  const restoreObject = (into: WritableBucket, object: DeletedObject) =>
    run(() => restoreVersion(into, object).then(() => `Restored ${object.key}.`))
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
          !isMove && sized(entry.bytes),
          `until ${day(entry.expiresMs)}`
        ]}
        isBusy={isBusy}
        actions={[
          mayWrite(entry.name) && {
            ...(isMove ? { label: 'Move back', icon: Undo2 } : restore),
            run: () => run((report) => restoreTrash(entry, report, confirmed))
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
        <ol class="records">{some.slice(0, SHOWN_MAX).map(rowOf)}</ol>
        {some.length > SHOWN_MAX && <p class="soft">To see older entries, run cairn trash ls.</p>}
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
