/** `cairn ref log|diff|rollback`: the history of a name. */

import { createContent } from '@cairn/backup'
import type { HistoryEntry } from '@cairn/client'
import { splitOwner } from '@cairn/client/internal'
import { isReplacedVersion } from '@cairn/core'
import type { Command } from 'commander'
import { printChanges } from '../output/changes.ts'
import { operand, safe } from '../output/format.ts'
import { acknowledgedBy, refLine, untilText } from '../output/refs.ts'
import { parseCount } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { printRestored, showRestoring } from './trash.ts'

export function addRefHistory(ref: Command, program: Program): void {
  ref.command('log').argument('<NAME>').summary('show the history of a name').action(act(program, log))
  ref
    .command('diff')
    .argument('<NAME[@SEQ]>')
    .argument('[NAME[@SEQ]|CID]', 'state to compare with (default: the current one)')
    .summary('list the files that differ between two states')
    .action(act(program, diff))
  ref
    .command('rollback')
    .argument('<NAME>')
    .argument('[SEQ]', 'sequence number to restore (default: the previous state)', (text) =>
      parseCount(text, 'a sequence number', { least: 1, most: Number.MAX_SAFE_INTEGER })
    )
    .summary('restore an earlier state as a new update')
    .action(act(program, rollback))
}

async function log({ out, signal, ...session }: Session, typed: string): Promise<void> {
  const { name } = splitOwner(typed)
  const entries = await (await session.client()).refs.history(typed, { signal })
  const rows = entries.map((entry) => {
    const { sequence, root, timeMs } = entry
    return { name, sequence, root: root?.toString(), timeMs, what: stateText(name, entry) }
  })
  await out.list(rows, ['>SEQ', 'CID', ''], ({ sequence = '-', root = '(removed)', what }) => {
    return [String(sequence), root, what]
  })
}

function stateText(name: string, { type, sequence, isRetained, pin }: HistoryEntry): string {
  switch (type) {
    case 'proposal':
      return 'proposed, no quorum'
    case 'current':
      return 'now'
    case 'fork':
      return sequence === undefined ? `fork, kept as ${safe(pin?.name ?? '')}` : 'fork, also acknowledged'
    case 'earlier':
      if (pin === undefined) return isRetained ? 'kept' : 'not kept'
      return isReplacedVersion(pin, name) ? `kept until ${untilText(pin)}` : `kept as ${safe(pin.name ?? '')}`
  }
}

async function diff(session: Session, first: string, second: string | undefined): Promise<void> {
  await printChanges(session.out, createContent(session).diff(first, second))
}

async function rollback(session: Session, name: string, sequence: number | undefined): Promise<void> {
  const { out, signal } = session
  const onProgress = (files: number, total: number) => showRestoring(out, files, total)
  const outcome = await (await session.client()).refs.rollback(name, { sequence, onProgress, signal })
  if (outcome.type === 'trash') return printRestored(out, outcome.entry, outcome.result)
  const { ref: set, restoredSequence, lacksDigests, trashEntries } = outcome
  if (trashEntries > 0)
    out.warn(`earlier deletions are not undone by this; list them: cairn trash ls ${operand(name)}`)
  out.result(set, () => refLine(set))
  out.info(`restored state ${restoredSequence}; ${acknowledgedBy(set.receipts)}`)
  if (lacksDigests)
    out.warn(
      `the stored digests of this state cannot be read; compute them: cairn sums ${operand(name)} --compute`
    )
}
