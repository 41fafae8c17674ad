/**
 * Salvage of segment files that were removed, truncated or replaced. Every index row in the affected range is
 * examined. Data still readable through an open descriptor is rewritten; the rest is dropped as lost, and
 * repaired from other nodes.
 */
import type { BlockKey } from '@cairn/core'
import { CairnError, counted } from '@cairn/core'
import type { Op } from '../blocks/operations.ts'
import type { SegmentRow } from '../catalog/catalog.ts'
import { partsOf, type Row } from '../catalog/row.ts'
import type { Files } from '../segments/files.ts'
import type { FreeSpace } from '../segments/free-space.ts'
import type { Change } from '../segments/presence.ts'
import type { Position } from '../segments/record.ts'
import { dropSegment } from './compact.ts'
import type { ScrubContext } from './scrub.ts'

/** Rows salvaged per batch. */
const SALVAGE_ROWS = 256
const SALVAGE_BYTES = 8 * 1024 * 1024

export interface SegmentLoss {
  segment: number
  change: Change
  /** Offset of the first missing or untrusted byte. */
  from: number
}

export interface SalvageContext extends ScrubContext {
  freeSpace: FreeSpace
  onSaved: (key: BlockKey) => void
}

export interface Salvaged {
  saved: BlockKey[]
  lost: BlockKey[]
}

/** Checks all segment files against the index. */
export async function findLosses(
  files: Files,
  segments: ReadonlyMap<number, SegmentRow>
): Promise<SegmentLoss[]> {
  const losses: SegmentLoss[] = []
  for (const [segment, row] of [...segments]) {
    const found = await files.check(segment, row)
    // Compaction may have removed it meanwhile.
    if (found === undefined || row.doomed || !segments.has(segment)) continue
    losses.push({ segment, change: found.change, from: found.change === 'shorter' ? found.size : 0 })
  }
  return losses
}

/** Rewrites the readable data of these segments and drops the rest. Compaction must not run meanwhile. */
export async function salvage(context: SalvageContext, losses: readonly SegmentLoss[]): Promise<Salvaged> {
  const { catalog, writer, segments, freeSpace } = context
  const salvaged: Salvaged = { saved: [], lost: [] }
  if (losses.some(({ segment }) => segment === writer.segment)) await writer.seal()
  const from = new Map(losses.map((loss) => [loss.segment, loss.from]))
  const isLost = (at: Position & { size?: number; length?: number }): boolean =>
    at.offset + (at.size ?? at.length ?? 0) > (from.get(at.segment) ?? Number.POSITIVE_INFINITY)
  let rows: [BlockKey, Row][] = []
  let bytes = 0
  for await (const [key, row] of catalog.all()) {
    if (!partsOf(row).some(isLost)) continue
    rows.push([key, row])
    bytes += row.block?.size ?? 0
    if (rows.length < SALVAGE_ROWS && bytes < SALVAGE_BYTES) continue
    await repairRows(context, rows, { isLost, salvaged })
    rows = []
    bytes = 0
  }
  await repairRows(context, rows, { isLost, salvaged })
  for (const { segment, change, from } of losses) {
    const row = segments.get(segment)
    if (row === undefined) continue
    if (change !== 'shorter') await dropSegment(context, segment)
    else {
      freeSpace.segments -= row.size - from
      await writer.setSegment(segment, { size: from, scrubbedAtMs: 0 }) // the remainder is scrubbed soon
    }
  }
  return salvaged
}

async function repairRows(
  { reader, writer, catalog, onSaved }: SalvageContext,
  rows: readonly [BlockKey, Row][],
  { isLost, salvaged }: { isLost: (at: Position) => boolean; salvaged: Salvaged }
): Promise<void> {
  const ops = await Promise.all(rows.map(([key, row]) => reader.moveOp(key, row, isLost)))
  await Promise.all(
    ops.map(async (op, i) => {
      const [key, { block }] = rows[i] as [BlockKey, Row]
      if (op !== undefined)
        await writeOrDrop(writer.submit([op], true), () => block && reader.lose(key, block))
    })
  )
  const stored = await catalog.rows(rows.map(([key]) => key))
  rows.forEach(([key, { block }], i) => {
    if (block === undefined) return
    if (stored[i]?.block === undefined) salvaged.lost.push(key)
    else if (isSaved(ops[i])) {
      salvaged.saved.push(key)
      onSaved(key)
    }
  })
}

const isSaved = (op: Op | undefined): boolean => op?.type === 'move' && op.bytes !== undefined

/** A block that cannot be rewritten for lack of space is lost. */
async function writeOrDrop(writing: Promise<void>, lose: () => Promise<void> | undefined): Promise<void> {
  try {
    await writing
  } catch (cause) {
    if (!CairnError.is(cause, 'FULL')) throw cause
    await lose()
  }
}

const MESSAGES: Record<Change, string> = {
  gone: 'is gone',
  replaced: 'was replaced by another file',
  shorter: 'was truncated',
  written: 'was modified by another program'
}

/** The error that reports the loss to the operator. */
export function lossError(
  files: Files,
  losses: readonly SegmentLoss[],
  { saved, lost }: Salvaged
): CairnError {
  const [first] = losses as [SegmentLoss]
  const more = losses.length === 1 ? '' : `, and ${losses.length - 1} more changed`
  const what = `the disk lost data: ${files.path(first.segment)} ${MESSAGES[first.change]}${more}`
  const savedText = saved.length === 0 ? '' : `; salvaged: ${counted(saved.length, 'block')}`
  const fetched =
    lost.length === 0 ? '' : `; to be repaired from other nodes: ${counted(lost.length, 'block')}`
  return new CairnError('DISK_FAILED', `${what}${savedText}${fetched}`, {
    hint: 'check the system log for disk errors, and that no other program writes to this directory'
  })
}
