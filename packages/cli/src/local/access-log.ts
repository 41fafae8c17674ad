/**
 * The S3 access log: one JSON line per request. The file is opened for each batch of lines, so renaming it
 * rotates it. A slow or full disk loses lines, with a warning, and never delays a request.
 */
import { appendFile } from 'node:fs/promises'
import { createGroupCommit } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { S3RequestRecord } from '@cairn/gateway'
import type { Output } from '../output/output.ts'

/** Limit on lines that wait for the disk: a few seconds of the busiest node. */
const WAITING_MAX = 10_000
/** The client chooses its user agent, so only this many characters are logged. */
const AGENT_CHARS_MAX = 256

export interface AccessLog {
  add(record: S3RequestRecord): void
  /** Resolves once the lines added so far are written. */
  flush(): Promise<void>
}

/** @throws CairnError BAD_CONFIG if the file cannot be written */
export async function openAccessLog(path: string, log: Pick<Output, 'warn'>): Promise<AccessLog> {
  const append = (text: string): Promise<void> => appendFile(path, text, { mode: 0o600 })
  await append('').catch((cause: NodeJS.ErrnoException) => {
    throw new CairnError('BAD_CONFIG', `cannot write the access log ${path}: ${cause.code}`, {
      cause,
      hint: 'choose a file in an existing folder, or turn it off with --no-access-log'
    })
  })
  let isLosing = false
  const lose = (why: string): void => {
    if (!isLosing) log.warn(`the access log ${path} is losing lines: ${why}`)
    isLosing = true
  }
  const lines = createGroupCommit<string, void>({
    fit: (waiting) => waiting.length,
    async commit(batch) {
      await append(batch.join(''))
      isLosing &&= batch.length >= WAITING_MAX
      return []
    }
  })
  let last = Promise.resolve()
  return {
    add({ atMs, ms, userAgent, ...record }) {
      if (lines.waiting() >= WAITING_MAX) return lose('the disk is too slow')
      const more = { ms: Math.round(ms * 10) / 10, userAgent: userAgent?.slice(0, AGENT_CHARS_MAX) }
      const line = JSON.stringify({ time: new Date(atMs), ...record, ...more })
      last = lines.add(`${line}\n`).catch((error: Error) => lose(error.message))
    },
    flush: () => last
  }
}
