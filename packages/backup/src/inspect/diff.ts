/** The files that differ between two states of a backup, or two versions of a name. */
import type { Change } from '@cairn/client'
import { diffTrees, statesToCompare } from '@cairn/client/internal'
import { CairnError } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { isInFuture } from '../policy/retention.ts'
import { blocksOf, find } from '../states/dag.ts'
import { parseNameAtState, resolveState, statesToRead } from '../states/states.ts'
import { timeSpellingError } from '../states/time-suffix.ts'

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

/** As `client.refs.diff`, and also for `NAME@TIME`. */
export async function* diffVersions(
  context: Context,
  first: string,
  second: string | undefined
): AsyncGenerator<Change, void> {
  if (second !== undefined) return yield* diffPaths(context, first, second)
  const client = await context.client()
  const state = await resolveState(first, client, context.signal)
  const dated = state === first ? undefined : parseNameAtState(first)
  const [from, to] =
    dated === undefined
      ? await statesToCompare(client.refs, first, context.signal)
      : [state, dated.name + dated.path]
  yield* diffPaths(context, from, to)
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
