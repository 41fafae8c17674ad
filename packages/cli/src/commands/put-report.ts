/** The result and warnings of a put. */

import type { Uploaded } from '@cairn/backup'
import type { PutResult } from '@cairn/client'
import { EXCLUDED_PREFIX, omitUndefined } from '@cairn/core'
import { duration, plural, rate, safe, size } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { acknowledgedBy, refLine, replacedText } from '../output/refs.ts'
import type { parseAck } from '../session/parse.ts'

/** The most distinct reasons printed for under-replicated blocks. */
const REASONS_MAX = 3
/** The node's generic reason, which adds nothing to the warning. */
const WAITING = 'waiting for a member'
const CATCH_UP = 'The missing copies are made automatically once more nodes are available; see cairn status.'

export interface ReportFlags {
  ack: ReturnType<typeof parseAck>
  isBackup?: boolean
  keep?: number
  lifetime?: number
  onlyCid?: boolean
  verbose?: boolean
}

export function report(out: Output, flags: ReportFlags, uploaded: Uploaded): void {
  const { ack, onlyCid, lifetime, keep } = flags
  const { name, result, elapsedMs, unchanged, selection } = uploaded
  const named = result.ref
  const cid = result.cid.toString()
  const { replicas, wanted, holders, blocks, size: bytes, short, replaced } = result
  const value = {
    cid,
    name,
    size: bytes,
    blocks,
    replicas,
    wanted,
    holders,
    short,
    digests: result.digests,
    ...(named === undefined ? {} : { ref: named }),
    ...(replaced === undefined ? {} : { replaced }),
    ...(unchanged === undefined ? {} : { unchanged }),
    ...(selection.unread.length === 0 ? {} : { unread: selection.unread }),
    tookMs: Math.round(elapsedMs)
  }
  out.result(value, () => (onlyCid === true ? cid : resultLine(out, result, name)))
  if (named !== undefined && replaced !== undefined) out.warn(replacedText(named.name, replaced))
  if (named === undefined && flags.isBackup !== true) warnOfNames(out, cid, omitUndefined({ lifetime, keep }))
  if (replicas < wanted) out.warn(shortText(result, ack))
  if (flags.verbose === true) {
    const same = unchanged ?? { files: 0, bytes: 0 }
    const perSecond = (1_000 * (bytes - same.bytes)) / elapsedMs
    const rateText = `${plural(blocks, 'block')} in ${duration(elapsedMs)}, ${rate(perSecond)}`
    if (blocks > 0) out.info(out.prose('dim', rateText))
    if (same.files > 0) out.info(`${plural(same.files, 'file')} unchanged (${size(same.bytes)})`)
    if (named !== undefined) out.info(`${refLine(named)}\n${acknowledgedBy(named.receipts)}`)
    out.info(uploaded.restoreHint)
  }
}

/** Warns of options that have no effect without `--name`. */
function warnOfNames(
  out: Output,
  cid: string,
  { lifetime, keep }: Pick<ReportFlags, 'lifetime' | 'keep'>
): void {
  if (lifetime !== undefined && lifetime > 0) {
    const how = `To make it expire: cairn pin add ${cid} --lifetime TIME`
    out.warn(`--lifetime has no effect without --name; this pin never expires\n  ${how}`)
  }
  if (keep !== undefined) out.warn('--keep has no effect without --name')
}

/** `bafy…  photos/  1.2 GB  3/3 replicas (amber-fox, iron-owl, salt-elk)`. */
function resultLine(out: Output, result: PutResult, name: string | undefined): string {
  const { cid, replicas, wanted, holders } = result
  const retained = `${replicas}/${wanted} replicas`
  const names = holders.map((holder) => safe(holder.name)).join(', ')
  const parts = [
    cid.toString(),
    ...(name === undefined ? [] : [safe(name)]),
    size(result.size),
    `${out.style(replicas < wanted ? 'yellow' : 'green', retained)}${names === '' ? '' : ` (${names})`}`
  ]
  return parts.join('  ')
}

function shortText({ replicas, wanted, short }: PutResult, ack: string): string {
  const excluded = short
    .find(({ reason }) => reason.startsWith(EXCLUDED_PREFIX))
    ?.reason.slice(EXCLUDED_PREFIX.length)
  if (excluded !== undefined) return `stored with only ${replicas} of ${wanted} copies: ${safe(excluded)}`
  if (ack !== 'all')
    return `${replicas} of ${wanted} copies confirmed (--ack ${ack}); the rest follow in the background`
  const reasons = [...new Set(short.map(({ reason }) => reason))]
    .filter((reason) => reason !== WAITING)
    .slice(0, REASONS_MAX)
  const why = reasons.length === 0 ? '' : ` (${safe(reasons.join('; '))})`
  return `stored with only ${replicas} of ${wanted} copies${why}\n  ${CATCH_UP}`
}
