/** Dialog with the retained earlier states of a name: those of its history, and those that backups pinned. */
import { rootsKept } from '@cairn/client'
import { isMarked, lastEdit, sized } from '@cairn/core'
import { ArchiveRestore, Download, History } from 'lucide'
import { useAction } from '../controls/action.tsx'
import { confirmed, Dialog } from '../controls/dialog.tsx'
import { Icon } from '../controls/icon.tsx'
import { Empty } from '../controls/layout.tsx'
import { RecordRow } from '../controls/records.tsx'
import { download } from '../state/download.ts'
import { mayWrite } from '../state/editing.ts'
import { entryAt, listed, loadNames, type NameEntry, names } from '../state/names.ts'
import { openSource } from '../state/open-source.ts'
import { node } from '../state/state.ts'
import { connected, reader } from '../state/unlock.ts'
import { printable } from '../text/printable.ts'
import { hashOf, type Route } from '../text/route.ts'
import { moment } from '../text/times.ts'
import { nameOfState } from '../text/versions.ts'

type State = Pick<NameEntry, 'root' | 'route'> & { text: string; bytes?: number | undefined }

export function pinnedStates({ ref, name }: NameEntry): NameEntry[] {
  return (names.value ?? []).filter((one) => ref && one.pin && nameOfState(one.name) === name)
}

function statesOf(named: NameEntry): State[] {
  const { ref, name } = named
  if (ref === undefined) return []
  const pins = pinnedStates(named)
  const pinned = new Set(pins.map(({ root }) => `${root}`))
  const retained = new Set(rootsKept(ref).map((root) => `${root}`))
  // Later roots are a part of the last edit, or the same objects after a fold.
  const edit = lastEdit(ref)
  const recorded = ref.history.flatMap(({ sequence, root }): State[] => {
    if (!root || sequence >= edit.sequence || !retained.has(`${root}`) || pinned.has(`${root}`)) return []
    // Only the time of the last change is recorded.
    const replacedMs = sequence === edit.sequence - 1 ? named.putMs : undefined
    const text = replacedMs === undefined ? `State ${sequence}` : `Before the change of ${moment(replacedMs)}`
    return [{ root, text, route: { at: 'cid', id: `${root}`, title: `${name}@${sequence}`, path: [] } }]
  })
  return [...recorded, ...pins.map((pin) => ({ ...pin, text: moment(pin.putMs ?? 0) }))]
}

async function downloadState({ root }: State, name: string): Promise<void> {
  const source = await openSource(root)
  const entry = await source.list([], { prefix: '', limit: 1 }, new AbortController().signal)
  await download(source, [{ ...entry, name, path: [] }])
}

export function EarlierStates({ at }: { at: Route }) {
  const { run, isBusy, status } = useAction(loadNames)
  const named = entryAt(at)
  const states = named === undefined ? [] : statesOf(named)
  const ref = named?.ref
  const isProtected = ref !== undefined && isMarked(ref.metadata)
  // Pointing a backup's name at an old state restores no file, and hides the latest one from `cairn restore`.
  const isBackup = listed.value.some(({ key, section }) => key === named?.key && section === 'Backups')
  const isRestorable =
    !isBackup && ref?.owner === node.value?.network.owner && !named?.isLocked && !isProtected
  const restore = async ({ root, text: which }: State): Promise<void> => {
    if (ref === undefined) return
    const text = `Everything in "${ref.name}" is replaced by this state: ${which}. Later changes are undone.`
    if (!(await confirmed({ title: 'Restore this state?', text, action: 'Restore' }))) return
    await run(() =>
      connected(reader)
        .refs.set(ref.name, root, { ifSequence: ref.sequence })
        .then(() => 'Restored.')
    )
  }
  return (
    <Dialog title={`Earlier states of "${named?.name}"`} isWide>
      {states.length === 0 && <Empty icon={History} title="No earlier states are stored" />}
      <ol class="records">
        {states.map((state) => {
          const isCurrent = state.root.equals(named?.root)
          const mayRestore = isRestorable && !isCurrent && mayWrite(at.title)
          const save = () => run(() => downloadState(state, named?.name ?? at.title))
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
                mayRestore && { label: 'Restore', icon: ArchiveRestore, run: () => restore(state) }
              ]}
            />
          )
        })}
      </ol>
      {isBackup && (
        <p class="soft">
          To restore a state into a folder, with its permissions and links, use{' '}
          <code>cairn restore NAME@TIME</code>.
        </p>
      )}
      {isProtected && (
        <p class="soft">
          This bucket is restored object by object, under Versions and Deleted items, or with{' '}
          <code>cairn get {printable(ref.name)}@TIME</code>.
        </p>
      )}
      {status}
    </Dialog>
  )
}
