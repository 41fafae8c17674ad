/** Parts that the cards of backups and of restores share. */
import { runTask } from '../state/tasks.ts'
import { progressText } from '../text/backups.ts'
import type { Progress } from '../text/local-calls.ts'

interface Props {
  label: string
  progress: Progress | undefined
  mayEndEarly?: boolean
}

/** Its text is no live region, because a screen reader would repeat it every second. */
export function Transfer({ label, progress, mayEndEarly }: Props) {
  const fraction = progress?.totalBytes ? Math.min(1, progress.doneBytes / progress.totalBytes) : 0
  return (
    <div class="transfer">
      <progress aria-label={label} value={fraction} />
      <p class="soft">{progressText(progress, mayEndEarly)}</p>
    </div>
  )
}

/** A button's work, with a notification while it lasts and if it fails. */
export const task = (title: string, work: () => Promise<unknown>) => (): Promise<void> =>
  runTask(title, () => work().then(() => undefined))
