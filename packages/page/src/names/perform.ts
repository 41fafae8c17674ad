/** The ways in which a view runs a write. Each shows its questions as dialogs. */
import { confirmed } from '../controls/dialog.tsx'
import { notify, type Report } from '../state/tasks.ts'
import { perform, performAsTask, type Write } from '../writes/write.ts'

/** In the background, with its progress and outcome in a notification. */
export const startWrite = (title: string, write: Write): Promise<void> =>
  performAsTask(title, write, confirmed)

/** As the action of a dialog, which shows its progress and error. Returns whether it has a result. */
export async function submitWrite(write: Write, report: Report): Promise<boolean> {
  const result = await perform(write, { report, confirm: confirmed })
  notify(result)
  return result !== undefined
}

/** For `useAction` in a dialog that stays open, and shows the result itself. */
export function inDialog(write: Write): (report: Report) => Promise<string | undefined> {
  return async (report) => (await perform(write, { report, confirm: confirmed }))?.text
}
