/** `cairn ref`: read and update names, which are mutable pointers to content. */

import { createContent } from '@cairn/backup'
import type { Client, RefSetOptions, RefState } from '@cairn/client'
import { splitOwner } from '@cairn/client/internal'
import { omitUndefined, recordType } from '@cairn/core'
import type { Command } from 'commander'
import { duration, safe } from '../output/format.ts'
import { acknowledgedBy, refLine, replacedText } from '../output/refs.ts'
import { parseCount, parseName, parseReplicas } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { keepOption, lifetimeOption } from './options.ts'
import { ACCEPT_FLAG, DISCARD_FLAG, recoverRef } from './recover.ts'
import { addRefHistory } from './ref-history.ts'
import { resolveForks } from './ref-resolve.ts'
import { targetOf } from './ref-target.ts'
import { checkUnlocked, forceOption } from './rm-locked.ts'
import { permanentOption, readToRemove, removeRoots, reportRemoval, trashField } from './rm-roots.ts'

export function addRef(root: Command, program: Program): void {
  const ref = root
    .command('ref')
    .summary('manage names: set, get, ls, rm, log, diff, rollback, …')
    .helpCommand(false)
  ref
    .command('set')
    .argument('<NAME>', '', parseName)
    .argument('<CID|NAME[/PATH]>')
    .summary('point a name to content')
    .description(
      "Point a name to content. The update succeeds once a quorum of the name's voters acknowledges it. " +
        "It is signed with the node's key, or with your own (--key). " +
        'To change only its settings, give the name twice.'
    )
    .option('--replicas <N>', 'number of copies of the content', parseReplicas)
    .addOption(lifetimeOption())
    .addOption(keepOption())
    .option('--if-seq <N>', 'update only if the name has this sequence number; 0 if it must be new', (text) =>
      parseCount(text, 'a sequence number', { least: 0, most: Number.MAX_SAFE_INTEGER })
    )
    .option('--if-match <CID>', 'update only if the name points to this CID')
    .option('--settle', 'override conflicting proposals that reached no quorum')
    .action(
      act(program, setRef, { again: 'the change may have taken effect: check it with cairn ref get NAME' })
    )
  ref
    .command('get')
    .argument('<NAME>')
    .summary('show the CID of a name')
    .option('--latest', 'read from a quorum of its voters')
    .action(act(program, getRef))
  ref
    .command('ls')
    .summary('list your names')
    .option('--all', 'include the names of other owners')
    .action(act(program, listRefs))
  ref
    .command('rm')
    .argument('<NAME>')
    .summary('move a name to the trash')
    .addOption(forceOption())
    .addOption(permanentOption())
    .action(act(program, removeRef))
  ref
    .command('watch')
    .argument('<NAME>')
    .summary('print each update as it happens')
    .action(act(program, watchRef))
  ref
    .command('share')
    .argument('<NAME>')
    .summary('let other nodes vote on a name that has a sole voter')
    .action(act(program, shareRef))
  ref
    .command('recover')
    .argument('<NAME>')
    .summary('recover a name whose quorum is lost for good')
    .description(
      'Appoint new voters without the old ones. Updates that only the old voters know are left out. ' +
        'If those nodes return, the name has forked, and both sides are shown.'
    )
    .option('--yes', 'accept the risk of a fork')
    .option(...DISCARD_FLAG)
    .option(...ACCEPT_FLAG)
    .action(act(program, recoverRef))
  ref
    .command('resolve')
    .argument('<NAME>')
    .summary('continue a forked name with its current state')
    .description(
      'Ends the forks of a name, and pins their content for 30 days. If that fails, nothing is changed. ' +
        'To continue with a fork instead, first point the name to its CID with cairn ref set; ' +
        'the state that this replaces is pinned likewise.'
    )
    .action(act(program, resolveForks))
  addRefHistory(ref, program)
}

interface SetFlags {
  replicas?: number
  lifetime?: number
  keep?: number
  ifSeq?: number
  ifMatch?: string
  settle?: boolean
}

async function setRef(
  { out, signal, ...session }: Session,
  name: string,
  what: string,
  command: Command
): Promise<void> {
  const { replicas, lifetime, keep, ifSeq, ifMatch, settle } = command.opts<SetFlags>()
  const client = await session.client()
  const { root, derivedFrom } = await targetOf(client, name, what, signal)
  const options: RefSetOptions = {
    signal,
    ...omitUndefined({
      replicas,
      lifetimeMs: lifetime,
      keep,
      ifSequence: ifSeq,
      ifMatch: ifMatch ?? derivedFrom,
      settle
    })
  }
  const set = await client.refs.set(name, root, options)
  out.result(set, () => refLine(set))
  if (set.replaced !== undefined) out.warn(replacedText(set.name, set.replaced))
  out.info(acknowledgedBy(set.receipts))
  await createContent(session).warnOfNamesakes(set)
}

async function getRef({ out, signal, ...session }: Session, typed: string, command: Command): Promise<void> {
  const { name, ...whose } = splitOwner(typed)
  const { latest = false } = command.opts<{ latest?: boolean }>()
  printRef(out, await (await session.client()).refs.get(name, { ...whose, latest, signal }))
}

function printRef(out: Session['out'], found: RefState): void {
  const { rivals, forks } = found
  out.result(found, () => refLine(found))
  if (!out.json) {
    out.info(acknowledgedBy(found.receipts))
    if (found.replicas > 0) out.info(`voters: ${found.electorate.map(({ name }) => safe(name)).join(', ')}`)
  }
  if (found.expired) out.warn('the name has expired: its lifetime is over')
  for (const rival of rivals) {
    if (rivals.length > 1 || rival.sequence <= found.sequence)
      out.warn(`a conflicting proposal reached no quorum: ${refLine(rival)}`)
    else if (!out.json) out.info(`a later update is not confirmed yet: ${refLine(rival)}`)
  }
  for (const fork of forks) {
    const read =
      fork.root === undefined ? '' : `\n  To read it: cairn get ${fork.root} -o fork-${fork.sequence}`
    out.warn(`the name has forked; this was also acknowledged: ${refLine(fork)}${read}`)
  }
}

async function listRefs({ out, signal, ...session }: Session, command: Command): Promise<void> {
  const { all = false } = command.opts<{ all?: boolean }>()
  const listed = await (await session.client()).refs.list({ all, signal })
  const refs = listed.filter((ref) => recordType(ref) !== 'trash')
  const columns = ['NAME', '>SEQ', '>REPLICAS', '>LIFETIME', ...(all ? ['OWNER'] : []), 'CID']
  await out.list(refs, columns, (ref) => [
    safe(ref.name),
    String(ref.sequence),
    String(ref.replicas),
    ref.lifetimeMs === 0 ? '-' : duration(ref.lifetimeMs),
    ...(all ? [ref.owner] : []),
    ref.root?.toString() ?? ''
  ])
  if (refs.length === 0) out.info('No names yet. Create one: cairn ref set NAME CID')
}

async function removeRef(session: Session, name: string, command: Command): Promise<void> {
  const { out, signal } = session
  const client = await session.client()
  const ref = await readToRemove(session, client, name, command.opts())
  await checkUnlocked(session, client, { what: name, root: ref.root, labels: [ref] }, command.opts().force)
  const entry = await removeRoots(session, client, [{ type: 'name', ref }], command.opts())
  const removed = await client.refs.get(ref.hiddenAs ?? name, { owner: ref.owner, signal })
  out.result({ ...removed, ...trashField(entry) }, () => refLine(removed))
  out.info(acknowledgedBy(removed.receipts))
  reportRemoval(out, entry)
}

async function watchRef({ out, signal, ...session }: Session, typed: string): Promise<void> {
  const { name, ...whose } = splitOwner(typed)
  const client: Client = await session.client()
  for await (const ref of client.refs.watch(name, { ...whose, signal })) printRef(out, ref)
}

async function shareRef({ out, signal, ...session }: Session, name: string): Promise<void> {
  const found = await (await session.client()).refs.set(name, 'same', { share: true, signal })
  out.result(found, () => refLine(found))
  out.info(`voters: ${found.electorate.map(({ name }) => safe(name)).join(', ')}`)
}
