/** The versions of one file, in all states of its backup. */
import { join } from 'node:path'
import { stat } from '@cairn/blocks'
import { pathBelow } from '@cairn/blocks/node'
import { splitOwner } from '@cairn/client/internal'
import { CairnError } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { undefinedOn } from '../api/errors.ts'
import { blocksOf, find } from '../states/dag.ts'
import { descriptionIfReadable } from '../states/descriptions.ts'
import { allBackups, type BackupState, readableAs } from '../states/states.ts'

/**
 * A path as each state spells it. The top of the tree moves when a backup gains or loses a folder, so the
 * newest state that has the path says which file on the disk is meant.
 */
async function pathInStates(context: Context, name: string, states: readonly BackupState[], path: string) {
  const topOf = async ({ root }: BackupState) => (await descriptionIfReadable(context, name, root))?.folder
  let onDisk: string | undefined
  for (const state of states) {
    if ((await findIn(context, state, path)) === undefined) continue
    const top = await topOf(state)
    onDisk = top && join(top, path)
    break
  }
  return async (state: BackupState): Promise<string> => {
    const top = onDisk && (await topOf(state))
    const names = top && onDisk ? pathBelow(top, onDisk) : undefined
    return names?.length ? `/${names.join('/')}` : path
  }
}

async function findIn({ signal, ...context }: Context, { root }: BackupState, path: string) {
  return await find(`${root}${path}`, await context.client(), signal).catch(undefinedOn('NOT_FOUND'))
}

/** Lists each distinct version of a path once, with the newest state that contains it. */
export async function listVersions(context: Context, typed: string) {
  const { owner, name: where } = splitOwner(typed)
  const { signal } = context
  const client = await context.client()
  const backups = await allBackups(client, signal, { owner })
  const [name] = [...backups.keys()]
    .filter((one) => where.startsWith(`${one}/`))
    .sort((a, b) => b.length - a.length)
  const versions = new Map<string, { path: string; size: number; states: number }>()
  const states = readableAs(owner, backups.get(name ?? '') ?? [])
  const pathIn = await pathInStates(context, name ?? '', states, where.slice(name?.length))
  for (const state of states) {
    const inState = await pathIn(state)
    const [path, found] = [state.name + inState, await findIn(context, state, inState)]
    if (found === undefined) continue
    const seen = versions.get(`${found.cid}`)
    if (seen !== undefined) seen.states++
    else {
      const { size = 0 } = await stat(found.cid, blocksOf(client, signal))
      versions.set(`${found.cid}`, { path, size, states: 1 })
    }
  }
  if (versions.size === 0) {
    throw new CairnError('NOT_FOUND', `no backup contains ${typed}`, {
      hint: 'give NAME/PATH; cairn backup ls lists the names'
    })
  }
  return [...versions.values()]
}
