/** Dialog with the retained earlier states of a name: those of its history, and those that backups pinned. */
import { rootsKept } from '@cairn/client/internal'
import { isGuardedBucket, lastEdit, sized } from '@cairn/core'
import { ArchiveRestore, Download, History } from 'lucide'
import { useAction } from '../controls/action.tsx'
import { Dialog } from '../controls/dialog.tsx'
import { Icon } from '../controls/icon.tsx'
import { Empty } from '../controls/layout.tsx'
import { RecordRow } from '../controls/records.tsx'
import { entryAt, type NameEntry, pinnedStates, sectionOfEntry } from '../state/names.ts'
import { node } from '../state/state.ts'
import { hashOf, type Route } from '../text/route.ts'
import { moment } from '../text/times.ts'
import { restoreState } from '../writes/restore.ts'
import { mayWrite } from '../writes/write.ts'
import { downloadRoots } from './download.ts'
import { inDialog } from './perform.ts'

type State = Pick<NameEntry, 'root' | 'route'> & { text: string; bytes?: number | undefined }

/** Those that only the name's own history retains. */
export function recordedStates(named: NameEntry): State[] {
  const { ref, name } = named
  if (ref === undefined) return []
  const pinned = new Set(pinnedStates(named).map(({ root }) => `${root}`))
  const retained = new Set(rootsKept(ref).map((root) => `${root}`))
  // Later roots are a part of the last edit, or the same objects after a fold.
  const edit = lastEdit(ref)
  return ref.history.flatMap(({ sequence, root }): State[] => {
    if (!root || sequence >= edit.sequence || !retained.has(`${root}`) || pinned.has(`${root}`)) return []
    // Only the time of the last change is recorded.
    const replacedMs = sequence === edit.sequence - 1 ? named.putMs : undefined
    const text = replacedMs === undefined ? `State ${sequence}` : `Before the change of ${moment(replacedMs)}`
    return [{ root, text, route: { at: 'cid', id: `${root}`, title: `${name}@${sequence}`, path: [] } }]
  })
}

function statesOf(named: NameEntry): State[] {
  const pinned = pinnedStates(named).map((pin) => ({ ...pin, text: moment(pin.putMs ?? 0) }))
  return [...recordedStates(named), ...pinned]
}

export function EarlierStates({ at }: { at: Route }) {
  const { run, isBusy, status } = useAction()
  const named = entryAt(at)
  const states = named === undefined ? [] : statesOf(named)
  const ref = named?.ref
  const isProtected = ref !== undefined && isGuardedBucket(ref.metadata)
  // Pointing a backup's name at an old state restores no file, and hides the latest one from `cairn restore`.
  const isBackup = named !== undefined && sectionOfEntry(named) === 'Backups'
  const isRestorable =
    !isBackup && ref?.owner === node.value?.network.owner && !named?.isLocked && !isProtected
  return (
    <Dialog title={`Earlier states of "${named?.name}"`} isWide>
      {states.length === 0 && <Empty icon={History} title="No earlier states are stored" />}
      <ol class="records">
        {states.map((state) => {
          const isCurrent = state.root.equals(named?.root)
          const mayRestore = isRestorable && !isCurrent && mayWrite(at.title)
          const save = () => downloadRoots([{ root: state.root, name: named?.name ?? at.title }])
          const restore = () => named && run(inDialog(restoreState(named, state)))
          return (
            <RecordRow
              key={hashOf(state.route)}
              icon={<Icon of={History} />}
              title={state.text}
              href={hashOf(state.route)}
              badge={isCurrent && 'Current'}
              details={[state.bytes !== undefined && sized(state.bytes)]}
              isBusy={isBusy}
              actions={[
                isBackup && { label: 'Download', icon: Download, run: save },
                mayRestore && { label: 'Restore', icon: ArchiveRestore, run: restore }
              ]}
            />
          )
        })}
      </ol>
      {isBackup && (
        <p class="soft">
          To restore a state into a folder, with its permissions and links, open Cairn on the machine that is
          to receive it, and choose Restore under Backups.
        </p>
      )}
      {isProtected && (
        <p class="soft">This bucket is restored object by object, under Versions and Deleted items.</p>
      )}
      {status}
    </Dialog>
  )
}
