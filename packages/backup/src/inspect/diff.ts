/** The files that differ between two states of a backup, or two versions of a name. */
import type { RefState } from '@cairn/client'
import { splitOwner } from '@cairn/client/internal'
import { CairnError, lastEdit, operand } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { isInFuture } from '../policy/retention.ts'
import { blocksOf, find } from '../states/dag.ts'
import { parseNameAtState, resolveState, statesToRead } from '../states/states.ts'
import { timeSpellingError } from '../states/time-suffix.ts'
import { type Change, diffTrees } from '../states/tree-diff.ts'

/** Compares a state with another or with the latest. A name alone compares its last two states. */
export async function* diffStates(
  context: Context,
  first: string,
  second: string | undefined
): AsyncGenerator<Change, void> {
  const dated = parseNameAtState(first)
  const pair = second === undefined ? dated && [first, `${dated.name}@latest${dated.path}`] : [first, second]
  const [from = '', to = ''] = pair ?? (await lastTwoStates(context, first))
  yield* diffPaths(context, from, to)
}

/** Compares a version with another, or with the current one. A name alone shows its last edit. */
export async function* diffVersions(
  context: Context,
  first: string,
  second: string | undefined
): AsyncGenerator<Change, void> {
  const state = await resolveState(first, await context.client(), context.signal)
  const dated = state === first ? undefined : parseNameAtState(first)
  const name = dated === undefined ? first.replace(/@\d+$/, '') : dated.name + dated.path
  const from = first === name && second === undefined ? await rootBeforeEdit(context, name) : state
  yield* diffPaths(context, from, second ?? name)
}

/** Background work and changes of voters or terms are updates, not edits. */
export function stateBeforeEdit(now: RefState): RefState['history'][0] | undefined {
  const { sequence } = lastEdit(now)
  return now.history.find((past) => past.sequence < sequence && `${past.root}` !== `${now.root}`)
}

async function rootBeforeEdit({ client, signal }: Context, typed: string): Promise<string> {
  const { name, ...whose } = splitOwner(typed)
  const now = await (await client()).refs.get(name, { ...whose, signal })
  const root = stateBeforeEdit(now)?.root
  if (root !== undefined) return root.toString()
  throw new CairnError('NOT_FOUND', `${now.name} has no earlier state`, {
    hint: `cairn ref log ${operand(now.name)}`
  })
}

async function* diffPaths(context: Context, from: string, to: string): AsyncGenerator<Change, void> {
  const { signal } = context
  const client = await context.client()
  const [before, after] = [await find(from, client, signal), await find(to, client, signal)]
  yield* diffTrees(before.cid, after.cid, blocksOf(client, signal))
}

async function lastTwoStates(context: Context, name: string): Promise<string[]> {
  const states = await statesToRead(await context.client(), name, context.signal)
  const [latest, previous] = states.filter(({ atMs }) => !isInFuture(atMs, Date.now()))
  if (latest !== undefined && previous !== undefined) return [previous.name, latest.name]
  throw (
    timeSpellingError(name) ??
    new CairnError('NOT_FOUND', latest ? `${name} has only one state` : `there is no backup of ${name}`, {
      hint: latest ? 'to compare it with its folder, back up with --dry-run' : 'cairn backup ls'
    })
  )
}
