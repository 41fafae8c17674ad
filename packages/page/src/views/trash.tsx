/** Deletions and moves that can be undone. */
import type { Client, TrashEntry } from '@cairn/client'
import { counted, sized, toRefName } from '@cairn/core'
import { useState } from 'preact/hooks'
import { mayWrite } from '../state/editing.ts'
import { loadNames, trash } from '../state/names.ts'
import { client, encryptionKey, isOwner } from '../state/state.ts'
import { decryptingClient } from '../state/unlock.ts'
import { printable } from '../text/printable.ts'
import { type Report, useAction } from './action.tsx'

/** Entries that are shown. Older ones appear as these are restored, purged or expire. */
const SHOWN_MAX = 200

function titleOf({ action, label, encrypted }: TrashEntry): string {
  return `${action === 'move' ? 'Moved' : 'Deleted'} ${encrypted ? 'encrypted files' : printable(label)}`
}

/** Returns a sentence with the result. */
async function restore({ trash: api }: Client, entry: TrashEntry, report: Report): Promise<string> {
  const onProgress = (files: number) => report(`Restoring: ${files} of ${counted(entry.objects, 'file')}…`)
  const { restored, present, skipped } = await api.restore(entry, { onProgress })
  const result = `Restored ${counted(restored, 'file')}${present > 0 ? `; ${present} existed already` : ''}.`
  if (skipped === 0) return result
  const why = entry.action === 'move' ? 'changed since the move' : 'a newer file has the same path'
  const partial = `${result} ${counted(skipped, 'file')} not restored: ${why}.`
  const into = `restored-${entry.id}`
  if (entry.action === 'move' || !confirm(`${partial} Restore a copy of everything into "${into}"?`))
    return partial
  const copy = await api.restore(entry, { into, onProgress })
  return `${partial} "${into}" has a copy of ${counted(copy.restored + copy.present, 'file')}.`
}

/** @param of a name in its stored form; by default all names */
export function Trash({ of }: { of?: string }) {
  const { run, isBusy, status } = useAction(loadNames)
  const [result, setResult] = useState('')
  const entries = trash.value.filter(({ name }) => of === undefined || toRefName(name) === of)
  const node = encryptionKey.value === undefined ? client.value : decryptingClient(encryptionKey.value)
  if (node === undefined || (entries.length === 0 && result === '')) return null
  const act = (work: (report: Report) => Promise<string>): void => {
    setResult('')
    void run(async (report) => setResult(await work(report)))
  }
  const purge = (entry: TrashEntry): void => {
    if (!confirm(`Purge "${titleOf(entry)}"? It cannot be restored afterwards.`)) return
    act(() => node.trash.purge(entry.id).then(() => 'Purged.'))
  }
  const button = (label: string, entry: TrashEntry, onClick: () => void) => (
    <button
      type="button"
      class="quiet small"
      disabled={isBusy}
      aria-label={`${label}: ${titleOf(entry)}`}
      onClick={onClick}
    >
      {label}
    </button>
  )
  const bytes = entries.reduce((sum, entry) => sum + entry.bytes, 0)
  return (
    <details class="versions trash" open={of !== undefined}>
      <summary>{entries.length === 0 ? 'Trash: empty' : `Trash: ${sized(bytes)}`}</summary>
      <ol class="entries">
        {entries.slice(0, SHOWN_MAX).map((entry) => (
          <li key={entry.id}>
            <span>
              {of === undefined && <strong>{printable(entry.name)}: </strong>}
              {titleOf(entry)}
              <br />
              <span class="soft small">
                {counted(entry.objects, 'file')}
                {entry.action === 'delete' && ` · ${sized(entry.bytes)}`} · until{' '}
                {new Date(entry.expiresMs).toLocaleDateString('en-GB', { dateStyle: 'medium' })}
              </span>
            </span>
            {mayWrite(toRefName(entry.name)) &&
              button('Restore', entry, () => act((report) => restore(node, entry, report)))}
            {isOwner.value && button('Purge', entry, () => purge(entry))}
          </li>
        ))}
      </ol>
      {entries.length > SHOWN_MAX && <p class="soft small">To see older entries, run cairn trash ls.</p>}
      {status}
      <p role="status" class="small">
        {result}
      </p>
    </details>
  )
}
