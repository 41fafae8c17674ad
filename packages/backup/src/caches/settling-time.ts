/**
 * The age from which a file's times show every further write. Linux dates a write through a memory mapping
 * only if it is the first to that page since the page was written to the disk. Until the kernel has done so,
 * a file can change while its times stay the same. Flushing the file ends that state early.
 */
import type { BigIntStats } from 'node:fs'
import { readFile } from 'node:fs/promises'

/** Linux's defaults: a page may stay dirty for 30 s, and the kernel looks for such pages every 5 s. */
const WRITEBACK_DEFAULTS_MS = [
  ['dirty_expire_centisecs', 30_000],
  ['dirty_writeback_centisecs', 5_000]
] as const
/** For a busy disk, and for coarse timestamps: those of FAT have two seconds. An estimate. */
const MARGIN_MS = 25_000
const MS_PER_CENTISECOND = 10
/** Other systems have no such settings, and a sandbox may hide them. */
const UNAVAILABLE = ['ENOENT', 'EACCES', 'EPERM']

/** The coarsest timestamps, which are those of FAT. */
const TIMESTAMP_MS = 2_000
/** What one run may flush: a few seconds of a disk. Further recent files are read again by the next run. */
const FLUSH_LIMITS = { files: 256, bytes: 64 * 1024 * 1024 }
const NS_PER_MS = 1_000_000n

/** One minute, unless the kernel is set to delay its writes, as on some laptops. */
export async function settlingTimeMs(settingsFolder = '/proc/sys/vm'): Promise<number> {
  let totalMs = MARGIN_MS
  for (const [name, defaultMs] of WRITEBACK_DEFAULTS_MS) {
    const text = await readFile(`${settingsFolder}/${name}`, 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (!UNAVAILABLE.includes(error.code ?? '')) throw error
    })
    totalMs += Math.max(defaultMs, MS_PER_CENTISECOND * Number(text) || 0)
  }
  return totalMs
}

type FileStats = Pick<BigIntStats, 'size' | 'mtimeNs' | 'ctimeNs'>

export interface Settling {
  /** Whether a flush would settle the file. If so, it is charged to the limits. */
  shouldFlush(stats: FileStats, openedMs: number): boolean
  hasSettled(stats: FileStats, openedMs: number, wasFlushed: boolean): boolean
}

/** Decides for the files of one run. Only Linux is known to date the first write after a flush. */
export function createSettling(settlingMs: number, platform = process.platform): Settling {
  const remaining = { ...FLUSH_LIMITS }
  const hasSettled: Settling['hasSettled'] = ({ mtimeNs, ctimeNs }, openedMs, wasFlushed) => {
    const limitNs = BigInt(Math.floor(openedMs) - (wasFlushed ? TIMESTAMP_MS : settlingMs)) * NS_PER_MS
    return mtimeNs < limitNs && ctimeNs < limitNs
  }
  return {
    hasSettled,
    shouldFlush(stats, openedMs) {
      if (platform !== 'linux' || remaining.files === 0 || stats.size > remaining.bytes) return false
      if (hasSettled(stats, openedMs, false) || !hasSettled(stats, openedMs, true)) return false
      remaining.files--
      remaining.bytes -= Number(stats.size)
      return true
    }
  }
}
