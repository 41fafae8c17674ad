/** The size of a planned backup against the quota, and the likely duration of its first run. */
import { freeQuota, sized } from '@cairn/core'
import { useLoaded } from '../controls/action.tsx'
import { local } from '../state/local.ts'
import { peers, status } from '../state/state.ts'
import { durationText } from '../text/backups.ts'
import type { BackupPlan } from '../text/local-calls.ts'
import { printable } from '../text/printable.ts'

/** The pause in typing after which the folders are measured again, ms. */
const TYPING_MS = 300

interface Props extends Pick<BackupPlan, 'paths' | 'exclude'> {
  /** The size of the backup's latest state, which the quota counts already. */
  storedBytes: number | undefined
}

export function Estimate({ paths, exclude, storedBytes }: Props) {
  const key = JSON.stringify([paths, exclude])
  const { value, error } = useLoaded(
    async (signal) => {
      await new Promise((resolve) => setTimeout(resolve, TYPING_MS))
      return { key, ...(await local('measure', { paths, exclude }, signal)) }
    },
    [key]
  )
  return (
    <div class="estimate" role="status">
      {error !== undefined && <p class="bad">{printable(error.message)}</p>}
      {error === undefined && value?.key !== key && <p class="soft">Measuring the folders…</p>}
      {value?.key === key && <Size bytes={value.bytes} storedBytes={storedBytes} />}
    </div>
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
