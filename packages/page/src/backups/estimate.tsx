/** The size of a planned backup against the quota, and the likely duration of its first run. */
import { counted, freeQuota, sized } from '@cairn/core'
import { FolderPlus } from 'lucide'
import { useLoaded } from '../controls/action.tsx'
import { local } from '../state/local.ts'
import { peers, status } from '../state/state.ts'
import { durationText } from '../text/backups.ts'
import type { BackupPlan, Estimate as Measured } from '../text/local-calls.ts'
import { printable } from '../text/printable.ts'
import { sentence } from '../text/verdict.ts'
import { Problem } from './problems.tsx'

/** The pause in typing after which the folders are measured again, ms. */
const TYPING_MS = 300

interface Props extends Pick<BackupPlan, 'paths' | 'exclude'> {
  /** That of an existing backup, whose other settings apply. */
  name: string | undefined
  onAdd(folder: string): void
  /** The size of the backup's latest state, which the quota counts already. */
  storedBytes: number | undefined
}

export function Estimate({ name, paths, exclude, storedBytes, onAdd }: Props) {
  const key = JSON.stringify([paths, exclude])
  const { value, error } = useLoaded(
    async (signal) => {
      await new Promise((resolve) => setTimeout(resolve, TYPING_MS))
      return { key, ...(await local('measure', { name, paths, exclude }, signal)) }
    },
    [key]
  )
  return (
    <div class="estimate" role="status">
      {error !== undefined && <p class="bad">{printable(sentence(error.message))}</p>}
      {error === undefined && value?.key !== key && <p class="soft">Measuring the folders…</p>}
      {value?.key === key && <Size bytes={value.bytes} storedBytes={storedBytes} />}
      {value?.key === key && <Links {...value} onAdd={onAdd} />}
    </div>
  )
}

/** A backup stores a symlink inside its folders as a link, without the files behind it. */
function Links({ links, linkCount, onAdd }: Measured & Pick<Props, 'onAdd'>) {
  return (
    <>
      {links.map(({ path, leadsTo }) => (
        <Problem
          key={path}
          text={`${path} is a link to ${leadsTo}, whose files are not in this backup.`}
          action={{ label: 'Add that folder', icon: FolderPlus, run: () => onAdd(leadsTo) }}
        />
      ))}
      {linkCount > links.length && (
        <p class="warn">The same holds for {counted(linkCount - links.length, 'further link')}.</p>
      )}
    </>
  )
}

function Size({ bytes, storedBytes }: { bytes: number } & Pick<Props, 'storedBytes'>) {
  const quota = status.value?.quota
  const available = quota && freeQuota(quota) + (storedBytes ?? 0)
  const rates = peers.value.flatMap(({ self, bytesPerSecond }) => (!self && bytesPerSecond) || [])
  return (
    <>
      <p>
        <strong>{sized(bytes)}</strong> to back up
        {available !== undefined && `, of ${sized(available)} that your quota has left`}
      </p>
      {available !== undefined && (
        <progress aria-label="Share of your quota" value={bytes} max={available || 1} />
      )}
      {quota !== undefined && bytes > (available ?? 0) && (
        <p class="warn">
          This may not fit. Exclude large folders, or offer more space.
          {quota.eventualBytes > quota.bytes &&
            ` Your quota grows to ${sized(quota.eventualBytes)} by itself.`}
        </p>
      )}
      {storedBytes === undefined && (
        <p class="soft small">{durationText(bytes, rates.length > 0 ? Math.min(...rates) : undefined)}</p>
      )}
    </>
  )
}
