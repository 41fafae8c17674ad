/** `cairn ref`: names that live. What a name points to, who acknowledged that, and how it came to be. */

import type { Client, RefSetOptions, RefState } from '@cairn/client'
import { CairnError, given } from '@cairn/core'
import type { Command } from 'commander'
import { duration, plural, quoted, safe } from '../output/format.ts'
import { acknowledgedBy, refLine, replacedText } from '../output/refs.ts'
import { parseCount, parseName, parseReplicas } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { noteNamesakes } from './name-collisions.ts'
import { keepOption, lifetimeOption } from './options.ts'
import { addRefHistory } from './ref-history.ts'

export function addRef(root: Command, program: Program): void {
  const ref = root
    .command('ref')
    .summary('names that live: set, get, ls, rm, log, watch, diff, rollback, share, recover')
    .helpCommand(false)
  ref
    .command('set')
    .argument('<NAME>', '', parseName)
    .argument('<CID|NAME[/PATH]>')
    .summary('point a name to content')
    .description(
      'Points a name to content, once a majority of the members that vote on it have acknowledged that. ' +
        'It is signed with the key of the node, or with one of your own (--key).'
    )
    .option('--replicas <N>', 'copies of what it points to', parseReplicas)
    .addOption(lifetimeOption())
    .addOption(keepOption())
    .option('--if-seq <N>', 'only if it is at this sequence; 0: if it is new', (text) =>
      parseCount(text, 'a sequence', { least: 0, most: Number.MAX_SAFE_INTEGER })
    )
    .option('--if-match <CID>', 'only if it points to this now')
    .option('--settle', 'take the place of rivals that no majority acknowledged')
    .action(act(program, setRef))
  ref
    .command('get')
    .argument('<NAME>')
    .summary('what it points to')
    .option('--latest', 'ask a majority of its voters')
    .action(act(program, getRef))
  ref.command('ls').summary('your names').option('--all', "everybody's").action(act(program, listRefs))
  ref.command('rm').argument('<NAME>').summary('let a name go').action(act(program, removeRef))
  ref.command('watch').argument('<NAME>').summary('each change, as it comes').action(act(program, watchRef))
  ref
    .command('share')
    .argument('<NAME>')
    .summary('of a promoted name: let the members vote on it, not one of them alone')
    .action(act(program, shareRef))
  ref
    .command('recover')
    .argument('<NAME>')
    .summary('when a majority of those who vote on it are gone for good')
    .description(
      'Names new voters without asking the old ones. What those acknowledged and nobody here knows ' +
        'is not in it: if they come back, the name has forked, and both are shown.'
    )
    .option('--yes', 'that is understood')
    .action(act(program, recoverRef))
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
  const root = await client.locate(what, { signal })
  const options: RefSetOptions = {
    signal,
    ...given({ replicas, lifetimeMs: lifetime, keep, ifSequence: ifSeq, ifMatch, settle })
  }
  const set = await client.refs.set(name, root, options)
  out.result(set, () => refLine(set))
  if (set.replaced !== undefined) out.warn(replacedText(set.name, set.replaced))
  out.note(acknowledgedBy(set.receipts))
  await noteNamesakes(client, set, out)
}

async function getRef({ out, signal, ...session }: Session, name: string, command: Command): Promise<void> {
  const { latest = false } = command.opts<{ latest?: boolean }>()
  tell(out, await (await session.client()).refs.get(name, { latest, signal }))
}

function tell(out: Session['out'], found: RefState): void {
  const { rivals, forks } = found
  out.result(found, () => refLine(found))
  if (!out.json) {
    out.note(acknowledgedBy(found.receipts))
    if (found.replicas > 0)
      out.note(`votes on the next: ${found.electorate.map(({ name }) => safe(name)).join(', ')}`)
  }
  for (const rival of rivals) out.warn(`begun, and acknowledged by no majority: ${refLine(rival)}`)
  for (const fork of forks) out.warn(`a fork, acknowledged too: ${refLine(fork)}`)
}

async function listRefs({ out, signal, ...session }: Session, command: Command): Promise<void> {
  const { all = false } = command.opts<{ all?: boolean }>()
  const refs = await (await session.client()).refs.list({ all, signal })
  const columns = ['NAME', '>SEQ', '>REPLICAS', '>LIFETIME', ...(all ? ['OWNER'] : []), 'CID']
  await out.list(refs, columns, (ref) => [
    safe(ref.name),
    String(ref.sequence),
    String(ref.replicas),
    ref.lifetimeMs === 0 ? '-' : duration(ref.lifetimeMs),
    ...(all ? [ref.owner] : []),
    ref.root?.toString() ?? ''
  ])
  if (refs.length === 0) out.note('no names yet: cairn ref set NAME CID')
}

async function removeRef({ out, signal, ...session }: Session, name: string): Promise<void> {
  const client = await session.client()
  // A name that never was would get a record that says it is gone.
  const { root, sequence } = await client.refs.get(name, { signal })
  if (root === undefined) {
    throw new CairnError('NOT_FOUND', `${name} was removed before, at sequence ${sequence}`, {
      hint: 'cairn ref ls shows those there are'
    })
  }
  const removed = await client.refs.rm(name, { signal })
  out.result(removed, () => refLine(removed))
  out.note(acknowledgedBy(removed.receipts))
}

async function watchRef({ out, signal, ...session }: Session, name: string): Promise<void> {
  const client: Client = await session.client()
  for await (const ref of client.refs.watch(name, { signal })) tell(out, ref)
}

async function shareRef({ out, signal, ...session }: Session, name: string): Promise<void> {
  const found = await (await session.client()).refs.set(name, 'same', { share: true, signal })
  out.result(found, () => refLine(found))
  out.note(`votes on the next: ${found.electorate.map(({ name }) => safe(name)).join(', ')}`)
}

async function recoverRef(
  { out, signal, ...session }: Session,
  name: string,
  command: Command
): Promise<void> {
  if (command.opts<{ yes?: boolean }>().yes !== true) {
    throw new CairnError('BAD_REQUEST', `recovering ${name} may fork it: old voters are not asked`, {
      hint: `if they are gone for good: cairn ref recover ${quoted(name)} --yes`
    })
  }
  const found = await (await session.client()).refs.set(name, 'same', { recover: true, signal })
  out.result(found, () => refLine(found))
  out.note(acknowledgedBy(found.receipts))
  out.warn(
    `the old voters are asked no more; ${plural(found.electorate.length, 'member')} vote on the next change`
  )
}
