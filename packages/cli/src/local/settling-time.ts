/**
 * The age from which a file's times show every further write. Linux dates a write through a memory mapping
 * only if it is the first to that page since the page was written to the disk. Until the kernel has done so,
 * a file can change while its times stay the same.
 */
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
