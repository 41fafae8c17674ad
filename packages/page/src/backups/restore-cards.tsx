/** The restores to this machine: their progress, their outcome, and the offer of a former schedule. */
import { counted, sized } from '@cairn/core'
import { Check, FolderOpen, History, Play, Square } from 'lucide'
import { Icon } from '../controls/icon.tsx'
import { ActionButton, available } from '../controls/menu.tsx'
import { change, machine } from '../state/machine.ts'
import { explain } from '../text/backup-failures.ts'
import { timingText } from '../text/backups.ts'
import type { Restore, RestoreStatus } from '../text/local-calls.ts'
import { printable } from '../text/printable.ts'
import { hashOfRestore } from '../text/route.ts'
import { moment } from '../text/times.ts'
import { askToRestore, startRestore } from './restore-dialog.tsx'
import { resumeAction } from './resume.tsx'
import { Transfer, task } from './transfer.tsx'

/** @param name only the restores of this backup */
export function RestoreCards({ name }: { name?: string }) {
  const restores = machine.value?.restores.filter((one) => one.name === (name ?? one.name)) ?? []
  return (
    <>
      {restores.map((restore) => (
        <RestoreCard key={restore.target} restore={restore} />
      ))}
    </>
  )
}

function statusText(status: RestoreStatus): string {
  switch (status.type) {
    case 'running':
      return status.waitingFor === undefined
        ? 'Restoring…'
        : `Waiting for ${status.waitingFor} to come online. The restore then continues by itself.`
    case 'done':
      return `Restored ${counted(status.files, 'file')}, ${sized(status.bytes)}.`
    case 'failed':
      return explain('restore', status.error).text
    case 'stopped':
      return 'The restore was stopped before its end.'
  }
}

function RestoreCard({ restore }: { restore: Restore }) {
  const { id, name, state, path, atMs, target, status, formerPlan } = restore
  const title = `Restore of ${printable(path.at(-1) ?? name)}`
  const isScheduled = machine.value?.schedules.some((one) => one.name === name)
  const offer = status.type === 'done' && !isScheduled ? formerPlan : undefined
  const stop = task('Stopping the restore', () => change('stop-restore', { id }))
  const dismiss = task('Dismissing the restore', () => change('dismiss-restore', { id }))
  const resume = task('Continuing the restore', () => startRestore(restore))
  const remedy = status.type === 'failed' ? explain('restore', status.error).remedy : undefined
  const elsewhere = () => askToRestore({ title: path.at(-1) ?? name, state, path, atMs })
  const actions = available(
    status.type === 'running' && { label: 'Stop', icon: Square, run: stop },
    (status.type === 'failed' || status.type === 'stopped') && { label: 'Continue', icon: Play, run: resume },
    remedy === 'other-folder' && { label: 'Choose another folder', icon: FolderOpen, run: elsewhere },
    status.type !== 'running' && { label: 'Dismiss', icon: Check, run: dismiss }
  )
  return (
    <section class="card padded backup" aria-label={`${title} to ${printable(target)}`}>
      <div class="entry">
        <Icon of={History} tone="kind-directory" />
        <div>
          <h2>{title}</h2>
          <small>
            {printable(
              `From ${moment(atMs)} to ${target}${restore.replace ? ', replacing files that differ' : ''}`
            )}
          </small>
        </div>
      </div>
      <p role="status" class={status.type === 'failed' ? 'trouble' : ''}>
        {printable(statusText(status))}
      </p>
      {status.type === 'running' && (status.progress || !status.waitingFor) && (
        <Transfer
          label="Progress of the restore"
          progress={
            status.progress && { ...status.progress, ...(status.waitingFor && { bytesPerSecond: 0 }) }
          }
        />
      )}
      {offer && (
        <p>
          {printable(
            `This backup used to run ${timingText(offer)}. Go on backing up ${offer.paths.join(', ')}?`
          )}
        </p>
      )}
      <div class="buttons">
        {offer && <ActionButton class="primary" action={resumeAction(offer)} />}
        {actions.map((action, i) => (
          <ActionButton key={i} action={action} />
        ))}
        {remedy === 'other-date' && (
          <a class="button" href={hashOfRestore({ name, state, path })}>
            <Icon of={History} />
            Choose another date
          </a>
        )}
      </div>
    </section>
  )
}
