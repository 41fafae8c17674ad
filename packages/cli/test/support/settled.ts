/** The stat cache takes only files of a certain age, for which a test cannot wait. */
import { settlingTimeMs } from '@cairn/backup'
import { inScope, type Scope } from './scope.ts'

const MARGIN_MS = 1_000

/** Sets this process's clock ahead, so that even a new file has that age. Start nodes inside `use`. */
export async function withSettledFiles<T>(use: () => Promise<T>): Promise<T> {
  const { now } = Date
  const aheadMs = (await settlingTimeMs()) + MARGIN_MS
  Date.now = () => now() + aheadMs
  try {
    return await use()
  } finally {
    Date.now = now
  }
}

export const inSettledScope = (use: (scope: Scope) => Promise<void>) => withSettledFiles(() => inScope(use))
