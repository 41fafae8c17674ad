/** Backups in the admin console. Their states are pins, so every node lists the backups of all machines. */
import { counted, incompleteBackups, sized } from '@cairn/core'
import { names } from '../state/names.ts'
import { printable } from '../text/printable.ts'
import { ago } from '../text/times.ts'
import { backupsIn } from '../text/versions.ts'

const unreadText = (unread: number): string => `${counted(unread, 'entry', 'entries')} could not be read`

/** List items for the problems below the verdict. */
export function IncompleteBackups() {
  const refs = (names.value ?? []).flatMap(({ name, ref }) => (ref === undefined ? [] : [{ ...ref, name }]))
  return incompleteBackups(refs).map(({ name, unread }) => (
    <li key={name} class="warn">
      The backup {printable(name)} is incomplete: {unreadText(unread)}. For details, run{' '}
      <code>cairn backup ls</code>
    </li>
  ))
}

export function Backups() {
  const backups = backupsIn(names.value ?? [])
  return (
    <section class="panel" aria-labelledby="backups">
      <h2 id="backups">Backups</h2>
      {backups.length === 0 && <p class="soft">There are none. Encrypted backups appear only in the CLI.</p>}
      <ul class="entries">
        {backups.map(({ name, states, bytes, successMs, unread, hidden }) => (
          <li key={name}>
            <div>
              <strong>{printable(name)}</strong>
              <p class="soft">
                {unread > 0 ? 'last run' : 'last success'} {ago(Date.now() - successMs)} ·{' '}
                {counted(states, 'state')} · {sized(bytes)}
                {hidden > 0 && ` · ${counted(hidden, 'hidden entry', 'hidden entries')} left out`}
              </p>
              {unread > 0 && <p class="warn">Incomplete: {unreadText(unread)}</p>}
            </div>
          </li>
        ))}
      </ul>
    </section>
  )
}
