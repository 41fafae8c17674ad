/** Retained earlier states of a name, and the dialog that removes a name or pin. */

import { rootsKept } from '@cairn/client'
import { fromRefName, isMarked, lastEdit, sized } from '@cairn/core'
import { useRef, useState } from 'preact/hooks'
import { mayEdit, mayWrite } from '../state/editing.ts'
import { loadNames, type NameEntry, names } from '../state/names.ts'
import { client, isOwner } from '../state/state.ts'
import { plainName } from '../state/unlock.ts'
import { printable } from '../text/printable.ts'
import { hashOf, type Route } from '../text/route.ts'
import { nameOfState } from '../text/versions.ts'
import { useAction } from './action.tsx'

export function namedAt({ at, id, title }: Route): NameEntry | undefined {
  return names.value?.find(({ ref, root, name }) => {
    return at === 'name'
      ? ref?.owner === id && ref.name === title
      : ref === undefined && `${root}` === id && name === title
  })
}

interface Version {
  root: NameEntry['root']
  title: string
  text: string
  isPinned?: boolean
  bytes?: number | undefined
}

/** The states in the name's history, and those that puts and backups pinned. */
function pastOf(named: NameEntry): Version[] {
  const { ref, name } = named
  if (ref === undefined) return []
  const pins = (names.value ?? []).filter(
    (one) => one.ref === undefined && nameOfState(plainName(one)) === plainName(named)
  )
  const pinned = new Set(pins.map(({ root }) => `${root}`))
  const kept = new Set(rootsKept(ref).map((root) => `${root}`))
  // Later roots are a part of the last edit, or the same objects after a fold.
  const edited = lastEdit(ref).sequence
  const recorded = ref.history.flatMap(({ sequence, root }) => {
    if (root === undefined || sequence >= edited || !kept.has(`${root}`) || pinned.has(`${root}`)) return []
    return [{ root, title: `${name}@${sequence}`, text: `State ${sequence}` }]
  })
  return [
    ...recorded,
    ...pins.map(({ root, name: title, putMs = 0, bytes }) => ({
      root,
      bytes,
      title,
      isPinned: true,
      text: new Date(putMs).toLocaleString('en-GB')
    }))
  ]
}

export function Versions({ at }: { at: Route }) {
  const { run, isBusy, status } = useAction(loadNames)
  const named = namedAt(at)
  if (named?.ref === undefined || at.path.length > 0) return null
  const past = pastOf(named)
  const { name, sequence } = named.ref
  const isRestorable = mayEdit(at) && named.name !== 'Encrypted' && !isMarked(named.ref.metadata)
  const restore = ({ root, text }: Version): void => {
    if (
      !confirm(
        `Replace everything in "${named.name}" with this earlier state (${text})? Later changes are undone.`
      )
    )
      return
    void run(async () => client.value?.refs.set(fromRefName(name), root, { ifSequence: sequence }))
  }
  return (
    <details class="versions">
      <summary>Earlier states</summary>
      <ol class="entries">
        {past.map((version) => {
          const { root, title, text, bytes } = version
          const isCurrent = root.equals(named.root)
          return (
            <li key={`${title} ${text}`}>
              <a href={hashOf({ at: 'cid', id: `${root}`, title, path: [] })}>{text}</a>
              <span class="soft">{isCurrent ? 'current' : bytes !== undefined && sized(bytes)}</span>
              {isRestorable && !isCurrent && (
                <button
                  type="button"
                  class="quiet small"
                  disabled={isBusy}
                  aria-label={`Restore ${text}`}
                  onClick={() => restore(version)}
                >
                  Restore
                </button>
              )}
            </li>
          )
        })}
      </ol>
      {status}
      {isMarked(named.ref.metadata) && (
        <p class="soft small">
          To restore this bucket's objects, use cairn get {printable(named.name)}@TIME or an S3 client.
        </p>
      )}
      {past.length === 0 && <p class="soft small">No earlier states are stored.</p>}
    </details>
  )
}

export function Remove({ at, onDone }: { at: Route; onDone: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [error, setError] = useState('')
  const named = namedAt(at)
  const may = named?.ref === undefined ? isOwner.value : mayWrite(named.ref.name)
  if (named === undefined || !may) return null
  const remove = async (): Promise<void> => {
    try {
      if (named.ref !== undefined)
        await client.value?.refs.rm(named.ref.name, { signal: AbortSignal.timeout(60_000) })
      else await client.value?.pins.rm(named.root, at.title === at.id ? {} : { name: at.title })
      dialog.current?.close()
      onDone()
      await loadNames()
    } catch (cause) {
      setError((cause as Error).message)
    }
  }
  return (
    <>
      <button type="button" class="quiet" onClick={() => dialog.current?.showModal()}>
        Remove…
      </button>
      <dialog ref={dialog} aria-labelledby="remove">
        <h2 id="remove">Remove {printable(named.name)}?</h2>
        <p>It is removed from all nodes. Data that other names also use stays.</p>
        {pastOf(named).some(({ isPinned }) => isPinned) && (
          <p>
            Its earlier states stay and keep using space. They appear as separate rows, where you can remove
            them.
          </p>
        )}
        {error !== '' && (
          <p class="bad" role="alert">
            {error}
          </p>
        )}
        <div class="buttons">
          <button type="button" class="danger" onClick={remove}>
            Remove it
          </button>
          <button type="button" class="quiet" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
        </div>
      </dialog>
    </>
  )
}
