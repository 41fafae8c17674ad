/** `cairn ref log|diff|rollback`: the history of a name. */

import { createContent, createRecovery } from '@cairn/backup'
import { parseStateTitle } from '@cairn/blocks'
import type { Pin } from '@cairn/client'
import { rootsKept, splitOwner } from '@cairn/client/internal'
import { isReplacedVersion, parseForkLabel } from '@cairn/core'
import type { Command } from 'commander'
import { printChanges } from '../output/changes.ts'
import { operand, safe } from '../output/format.ts'
import { acknowledgedBy, refLine, untilText } from '../output/refs.ts'
import { parseCount } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { restoreFromTrash } from './trash.ts'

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
  const { name, ...whose } = splitOwner(typed)
  const client = await session.client()
  const found = await client.refs.get(name, { ...whose, signal })
  const retained = new Set(rootsKept(found).map(String))
  const retainedVersions = new Map<string, string>()
  const forkPins: Pin[] = []
  for await (const pin of client.pins.list({ ...whose, signal }))
    if (parseForkLabel(pin.name)?.name === found.name) forkPins.push(pin)
    else if (parseStateTitle(pin.name)?.name === found.name)
      retainedVersions.set(`${pin.root}`, `kept as ${safe(pin.name ?? '')}`)
    else if (isReplacedVersion(pin, found.name))
      retainedVersions.set(`${pin.root}`, `kept until ${untilText(pin)}`)
  const rowOf = (one: { sequence?: number; root: unknown }, what: string) => ({
    name,
    sequence: one.sequence,
    root: one.root === undefined ? undefined : String(one.root),
    what
  })
  const entries = [
    ...found.rivals.map((one) => rowOf(one, 'proposed, no quorum')),
    rowOf(found, 'now'),
    ...found.forks.map((one) => rowOf(one, 'fork, also acknowledged')),
    ...forkPins.map((pin) => rowOf(pin, `fork, kept as ${safe(pin.name ?? '')}`)),
    ...found.history.map((past) =>
      rowOf(
        past,
        retainedVersions.get(`${past.root}`) ?? (retained.has(`${past.root}`) ? 'kept' : 'not kept')
      )
    )
  ]
  await out.list(entries, ['>SEQ', 'CID', ''], ({ sequence = '-', root = '(removed)', what }) => {
    return [String(sequence), root, what]
  })
}

async function diff(session: Session, first: string, second: string | undefined): Promise<void> {
  await printChanges(session.out, createContent(session).diff(first, second))
}

async function rollback(session: Session, name: string, sequence: number | undefined): Promise<void> {
  const { out } = session
  const outcome = await createRecovery(session).rollBack(name, sequence)
  if (outcome.type === 'in-trash')
    return await restoreFromTrash(session, await session.client(), outcome.entry)
  const { ref: set, restoredSequence, lacksDigests } = outcome
  out.result(set, () => refLine(set))
  out.info(`restored state ${restoredSequence}; ${acknowledgedBy(set.receipts)}`)
  if (lacksDigests)
    out.warn(
      `the stored digests of this state cannot be read; compute them: cairn sums ${operand(name)} --compute`
    )
}
