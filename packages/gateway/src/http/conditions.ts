/** Conditional requests (RFC 9110, 13.2.2) for reads and writes. */
import type { IncomingHttpHeaders } from 'node:http'
import { omitUndefined } from '@cairn/core'
import type { Condition } from '@cairn/node'

/** `unchanged` means 304, and `failed` means 412. */
export type Verdict = 'send' | 'unchanged' | 'failed'

export interface Version {
  /** The tag, without quotes. */
  etag: string
  /** Modification time, ms since 1970, if known. */
  modifiedMs?: number
  /** Until this time the URL may have had other content with a later date, as before a rollback. */
  restoredMs?: number
}

/** An object of a name whose content was last replaced as a whole at `replacedMs`. */
export function afterReplacement<T extends Version>(version: T, replacedMs = 0): T {
  const { modifiedMs = 0, restoredMs = 0 } = version
  return replacedMs > Math.max(modifiedMs, restoredMs) ? { ...version, restoredMs: replacedMs } : version
}

/** @param header looks up a request header by name */
export function evaluateRead(
  header: (name: string) => string | undefined,
  { etag, modifiedMs, restoredMs = 0 }: Version
): Verdict {
  const seconds = modifiedMs === undefined ? undefined : Math.floor(modifiedMs / 1_000)
  const isModifiedSince = (name: string): boolean | undefined => {
    const date = header(name)
    const ms = date === undefined ? Number.NaN : Date.parse(date)
    if (Number.isNaN(ms) || seconds === undefined) return undefined
    // A reader that sends the content's own date has this content.
    return seconds !== Math.floor(ms / 1_000) && (seconds > ms / 1_000 || restoredMs >= ms)
  }
  const match = header('if-match')
  if (match !== undefined) {
    if (!matchesEtag(match, etag)) return 'failed'
  } else if (isModifiedSince('if-unmodified-since') === true) return 'failed'
  const none = header('if-none-match')
  if (none !== undefined) return matchesEtag(none, etag) ? 'unchanged' : 'send'
  return isModifiedSince('if-modified-since') === false ? 'unchanged' : 'send'
}

/** Whether If-Range, if present, matches this version. */
export function matchesIfRange(condition: string | undefined, { etag, modifiedMs }: Version): boolean {
  if (condition === undefined) return true
  if (condition.startsWith('"')) return plainEtag(condition) === etag
  return modifiedMs !== undefined && Date.parse(condition) === Math.floor(modifiedMs / 1_000) * 1_000
}

/** The precondition of a write. */
export function conditionOf({ 'if-match': match, 'if-none-match': none }: IncomingHttpHeaders): Condition {
  return omitUndefined({ ifMatch: match && plainEtag(match), ifNoneMatch: none && plainEtag(none) })
}

function matchesEtag(header: string, etag: string): boolean {
  return header.split(',').some((each) => each.trim() === '*' || plainEtag(each) === etag)
}

export function plainEtag(text: string): string {
  return text.trim().replace(/^(W\/)?"(.*)"$/, '$2')
}
