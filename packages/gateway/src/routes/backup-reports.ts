/** The last run of each backup, for metrics. A listing asks every node, so its result is reused. */
import { type BackupReport, backupReportOf, CairnError } from '@cairn/core'
import type { CairnNode } from '@cairn/node'

/** A listing is reused for this multiple of its duration, so that it takes at most 5% of the time. */
const REUSE_FACTOR = 20
/** The most backups that get their own series. Incomplete ones come first. */
const BACKUPS_MAX = 256

export type NamedReport = BackupReport & { owner: string; name: string }

/** The function returns undefined while the names cannot be listed. */
export function backupReports(node: CairnNode): () => Promise<NamedReport[] | undefined> {
  let cached: { reports: NamedReport[]; untilMs: number } | undefined
  return async () => {
    const startedMs = performance.now()
    if (cached !== undefined && startedMs < cached.untilMs) return cached.reports
    try {
      const refs = await node.refs.list(node.network.open ? node.id : undefined)
      const reports = refs
        .flatMap(({ owner, name, ...ref }) => {
          const report = backupReportOf(ref)
          return report === undefined ? [] : [{ owner, name, ...report }]
        })
        .sort((a, b) => b.unread - a.unread)
        .slice(0, BACKUPS_MAX)
      cached = { reports, untilMs: startedMs + REUSE_FACTOR * (performance.now() - startedMs) }
      return reports
    } catch (error) {
      if (CairnError.is(error)) return undefined // the other metrics matter most when something is wrong
      throw error
    }
  }
}
