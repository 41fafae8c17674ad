/** Backups in the admin console. Their states are pins, so every node lists the backups of all machines. */
import { counted, sized } from '@cairn/core'
import { names } from '../state/names.ts'
import { printable } from '../text/printable.ts'
import { ago } from '../text/times.ts'
import { backupsIn } from '../text/versions.ts'

export function Backups() {
  const backups = backupsIn(names.value ?? [])
  return (
    <section class="panel" aria-labelledby="backups">
      <h2 id="backups">Backups</h2>
      {backups.length === 0 && <p class="soft">There are none. Encrypted backups appear only in the CLI.</p>}
      <ul class="entries">
        {backups.map(({ name, states, bytes, successMs }) => (
          <li key={name}>
            <strong>{printable(name)}</strong>
            <span class="soft">
              last success {ago(Date.now() - successMs)} · {counted(states, 'state')} · {sized(bytes)}
            </span>
          </li>
        ))}
      </ul>
    </section>
  )
}
