/** `cairn ref log|diff|rollback`: the history of a name. */

import { diffVersions, rollbackMetadata } from '@cairn/backup'
import { parseStateTitle } from '@cairn/blocks'
import type { Client, Pin, RefState, TrashEntry } from '@cairn/client'
import { rootsKept, splitOwner } from '@cairn/client/internal'
import { CairnError, facetsOf, isReplacedVersion, lastEdit, parseForkLabel } from '@cairn/core'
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
  const previousRootOf = async (typed: string): Promise<string> => {
    const { name, ...whose } = splitOwner(typed)
    const { refs } = await session.client()
    return rootBefore(await refs.get(name, { ...whose, signal: session.signal }))
  }
  await printChanges(session.out, diffVersions(session, first, second, previousRootOf))
}

/** The state before the last edit. Background work and changes of voters or terms are updates, not edits. */
function before(now: RefState): RefState['history'][0] | undefined {
  const { sequence } = lastEdit(now)
  return now.history.find((past) => past.sequence < sequence && `${past.root}` !== `${now.root}`)
}

function rootBefore(found: RefState): string {
  const last = before(found)
  if (last?.root === undefined) {
    const hint = `cairn ref log ${operand(found.name)}`
    throw new CairnError('NOT_FOUND', `${found.name} has no earlier state`, { hint })
  }
  return last.root.toString()
}

async function trashOf(client: Client, ref: RefState, signal: AbortSignal): Promise<TrashEntry[]> {
  try {
    return (await client.trash.list({ signal })).filter(({ name }) => name === (ref.hiddenAs ?? ref.name))
  } catch (error) {
    // A token for one name cannot list the trash.
    if (CairnError.is(error, 'FORBIDDEN')) return []
    throw error
  }
}

async function rollback(
  { out, signal, ...session }: Session,
  name: string,
  sequence: number | undefined
): Promise<void> {
  const client = await session.client()
  const { refs } = client
  const now = await refs.get(name, { signal })
  // The trash has the files of a deletion even when the state before it has been collected.
  const hasEdits = facetsOf(now.metadata).bucket?.dedup !== undefined
  const entries = sequence === undefined && hasEdits ? await trashOf(client, now, signal) : []
  const entry = entries.find(({ id }) => id === lastEdit(now).step)
  if (entry !== undefined) return await restoreFromTrash({ out, signal }, client, entry)
  if (entries.length > 0)
    out.warn(`earlier deletions are not undone by this; list them: cairn trash ls ${operand(name)}`)
  const to = sequence === undefined ? before(now) : now.history.find((past) => past.sequence === sequence)
  if (to?.root === undefined) {
    throw new CairnError(
      'NOT_FOUND',
      `${name} has no earlier state${sequence ? ` at sequence ${sequence}` : ''}`,
      {
        hint: `cairn ref log ${operand(name)}`
      }
    )
  }
  // A name that has ended passes nothing on by itself, and a rollback is meant to bring it back as it was.
  const { replicas, lifetimeMs, keep } = now
  const hide = now.hiddenAs !== undefined
  const settings = (now.root === undefined || now.expired) && { replicas, lifetimeMs, keep, hide }
  const { lacksDigests, ...metadata } = await rollbackMetadata({ client, signal }, now, to.root)
  const set = await refs.set(name, to.root, { ...settings, ...metadata, ifSequence: now.sequence, signal })
  out.result(set, () => refLine(set))
  out.info(`restored state ${to.sequence}; ${acknowledgedBy(set.receipts)}`)
  if (lacksDigests)
    out.warn(
      `the stored digests of this state cannot be read; compute them: cairn sums ${operand(name)} --compute`
    )
}
