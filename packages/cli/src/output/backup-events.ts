/** Output of the events of uploads, downloads and backups. */

import type { Reporter } from '@cairn/backup'
import { prunedText } from './backup-texts.ts'
import { printChange } from './changes.ts'
import { plural } from './format.ts'
import type { Output } from './output.ts'
import { getLine, putLine } from './progress.ts'

/** Set by a node for its child processes. With `--json` they then print their progress too. */
export const PROGRESS_VARIABLE = 'CAIRN_CHILD_PROGRESS'
/** The shortest interval between those lines, ms. */
const PROGRESS_MS = 250

type Event = Parameters<Reporter['emit']>[0]

function progressLines(out: Output): (event: Event) => void {
  let nextMs = 0
  return (event) => {
    if (event.type === 'waiting') nextMs = 0
    if ((event.type !== 'uploading' && event.type !== 'downloading') || performance.now() < nextMs) return
    nextMs = performance.now() + PROGRESS_MS
    const { totalBytes, bytesPerSecond } = event
    const doneBytes = event.type === 'uploading' ? event.storedBytes : event.doneBytes
    out.result({ progress: { doneBytes, totalBytes, bytesPerSecond } }, () => '')
  }
}

export function reporterOf(out: Output): Reporter {
  const printProgress = out.json && process.env[PROGRESS_VARIABLE] === '1' ? progressLines(out) : undefined
  return {
    info: out.info,
    warn: out.warn,
    emit(event) {
      printProgress?.(event)
      print(out, event)
    },
    showsProgress: out.live.enabled
  }
}

function print(out: Output, event: Event): void {
  const printJson = (value: object): void => {
    if (out.json) out.result(value, () => '')
  }
  switch (event.type) {
    case 'uploading': {
      const { storedBytes: stored, totalBytes: total, bytesPerSecond: perSecond, elapsedMs } = event
      out.live.show(() => putLine({ stored, total, perSecond, elapsedMs }))
      return
    }
    case 'downloading': {
      const { doneBytes: done, totalBytes: total, resumedBytes: resumed, bytesPerSecond: perSecond } = event
      out.live.show(() => getLine({ done, total, resumed, perSecond }))
      return
    }
    case 'deleted':
      printChange(out, { path: event.path, what: 'removed' })
      return
    case 'checking':
      out.live.show(() => `checking: ${plural(event.files, 'file')}`)
      return
    case 'pruned': {
      const { title: pruned, root, retention } = event
      if (retention === undefined) printJson({ pruned, root })
      else out.result({ pruned, root, retention }, () => prunedText(pruned, retention))
      return
    }
    case 'waiting':
      printJson({ waiting: { entries: event.entries, ...event.machines } })
      return
    case 'missing': {
      const { path, restoredFiles: files, entries, paths, machines } = event
      printJson({ path, files, missing: { entries, paths, ...machines } })
      return
    }
    case 'partial':
      printJson({ partial: event.title, root: event.root })
      return
    case 'saved':
      return // `cairn backup` prints it, with the command that restores it
  }
}
