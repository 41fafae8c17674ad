/** `cairn ref log|diff|rollback`: what a name pointed to before, what changed, and back again. */
import { type Client, type RefState, rootsKept } from '@cairn/client'
import { CairnError, isSpared } from '@cairn/core'
import type { Command } from 'commander'
import { operand, plural, safe } from '../output/format.ts'
import { acknowledgedBy, refLine, untilText } from '../output/refs.ts'
import { parseCount } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addRefHistory(ref: Command, program: Program): void {
  ref.command('log').argument('<NAME>').summary('what it pointed to before').action(act(program, log))
  ref
    .command('diff')
    .argument('<NAME[@SEQ]>')
    .argument('[NAME[@SEQ]|CID]', 'what to compare with (what it points to now)')
    .summary('files that changed, since the one before or any other')
    .action(act(program, diff))
  ref
    .command('rollback')
    .argument('<NAME>')
    .argument('[SEQ]', 'the sequence to go back to (the one before)', (text) =>
      parseCount(text, 'a sequence', { least: 1, most: Number.MAX_SAFE_INTEGER })
    )
    .summary('go back to what it had before, as a new update')
    .action(act(program, rollback))
}

async function log({ out, signal, ...session }: Session, name: string): Promise<void> {
  const client = await session.client()
  const found = await client.refs.get(name, { signal })
  const kept = new Set(rootsKept(found).map(String))
  const spared = new Map<string, string>()
  for await (const pin of client.pins.list({ signal }))
    if (isSpared(pin, found.name)) spared.set(`${pin.root}`, `kept until ${untilText(pin)}`)
  const told = (one: { sequence: number; root: unknown }, what: string) => ({
    name,
    sequence: one.sequence,
    root: one.root === undefined ? undefined : String(one.root),
    what
  })
  const entries = [
    ...found.rivals.map((one) => told(one, 'begun, acknowledged by no majority')),
    told(found, 'now'),
    ...found.forks.map((one) => told(one, 'a fork, acknowledged too')),
    ...found.history.map((past) =>
      told(past, spared.get(`${past.root}`) ?? (kept.has(`${past.root}`) ? 'kept' : 'not kept'))
    )
  ]
  await out.list(entries, ['>SEQ', 'CID', ''], ({ sequence, root = '(removed)', what }) => {
    return [String(sequence), root, what]
  })
}

async function diff(
  { out, signal, ...session }: Session,
  first: string,
  second: string | undefined
): Promise<void> {
  const client = await session.client()
  const name = first.replace(/@\d+$/, '')
  const from =
    first === name && second === undefined ? rootBefore(await client.refs.get(name, { signal })) : first
  const [old, now] = [await tree(client, from, signal), await tree(client, second ?? name, signal)]
  let changes = 0
  const tell = (path: string, what: string): void => {
    changes++
    out.result({ path, what }, () => `${what.padEnd(8)} ${safe(path === '' ? '.' : path)}`)
  }
  for (const [path, cid] of now) {
    if (!old.has(path)) tell(path, 'added')
    else if (old.get(path) !== cid) tell(path, 'changed')
  }
  for (const path of old.keys()) if (!now.has(path)) tell(path, 'removed')
  out.note(plural(changes, 'change'))
}

/** What it pointed to before this: another N or lifetime is an update, too, and to the same root. */
function before({ root, history }: RefState): RefState['history'][0] | undefined {
  return history.find((past) => past.root?.toString() !== root?.toString())
}

function rootBefore(found: RefState): string {
  const last = before(found)
  if (last?.root === undefined) {
    const hint = `cairn ref log ${operand(found.name)}`
    throw new CairnError('NOT_FOUND', `${found.name} has no earlier state`, { hint })
  }
  return last.root.toString()
}

/** Files and links by path; a directory differs where something in it does. */
async function tree(client: Client, where: string, signal: AbortSignal): Promise<Map<string, string>> {
  const found = new Map<string, string>()
  for await (const entry of client.walk(where, { signal })) {
    if (entry.type !== 'directory') found.set(entry.path.join('/'), entry.cid.toString())
  }
  return found
}

async function rollback(
  { out, signal, ...session }: Session,
  name: string,
  sequence: number | undefined
): Promise<void> {
  const { refs } = await session.client()
  const now = await refs.get(name, { signal })
  const to = sequence === undefined ? before(now) : now.history.find((past) => past.sequence === sequence)
  if (to?.root === undefined) {
    throw new CairnError(
      'NOT_FOUND',
      `${name} has nothing earlier to go back to${sequence ? ` at ${sequence}` : ''}`,
      {
        hint: `cairn ref log ${operand(name)}`
      }
    )
  }
  const set = await refs.set(name, to.root, { ifSequence: now.sequence, signal })
  out.result(set, () => refLine(set))
  out.note(`as ${to.sequence} was; ${acknowledgedBy(set.receipts)}`)
}
