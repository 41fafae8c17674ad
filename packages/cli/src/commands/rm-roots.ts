/**
 * Removal of whole names and pins, for `rm`, `ref rm` and `pin rm`. They go to the trash, as one entry,
 * unless the user has passed `--permanent`. If the trash cannot take them, nothing is removed.
 */
import type { Client, Pin, RefState, TrashEntry } from '@cairn/client'
import { isLinkPin } from '@cairn/client/internal'
import { CairnError, omitUndefined } from '@cairn/core'
import { Option } from 'commander'
import { momentText } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { GC_DELAY_NOTICE } from '../output/refs.ts'
import type { Session } from '../session/session.ts'
import type { TrashFlags } from './rm-objects.ts'

export interface PinSelection {
  root: Pin['root']
  title?: string | undefined
  all?: boolean | undefined
}

export type RootToRemove =
  { type: 'name'; ref: RefState } | { type: 'pins'; pins: readonly Pin[]; selection: PinSelection }

export const permanentOption = (): Option =>
  new Option('--permanent', 'skip the trash, so that the space is freed')

/**
 * The pins that a selection names. Without a title, that is the untitled pin, or else the only one.
 * @throws CairnError BAD_REQUEST if it could be any of several
 */
export function selectedPins(pins: readonly Pin[], { root, title, all }: PinSelection): Pin[] {
  const ofRoot = pins.filter((pin) => pin.root.toV1().equals(root.toV1()))
  const titles = new Set(ofRoot.map(({ name }) => name))
  if (all || (title === undefined && titles.size <= 1)) return ofRoot
  if (title !== undefined || titles.has(undefined)) return ofRoot.filter(({ name }) => name === title)
  const listed = [...titles].map((one) => JSON.stringify(one)).join(', ')
  throw new CairnError('BAD_REQUEST', `${titles.size} pins keep ${root}, with these titles: ${listed}`, {
    hint: `choose one to remove: cairn pin rm ${root} --title TITLE; or --all of them`
  })
}

export function noPinError({ root }: PinSelection): CairnError {
  return new CairnError('NOT_FOUND', `there is no pin ${root}`, {
    hint: 'cairn pin ls lists the pins that this machine may remove'
  })
}

/**
 * The latest state of a name, so that the trash lacks no acknowledged write.
 * @throws CairnError NOT_FOUND, TOO_FEW_REPLICAS
 */
export async function readToRemove(
  { signal }: Session,
  client: Client,
  name: string,
  { permanent = false }: TrashFlags
): Promise<RefState & { root: Pin['root'] }> {
  const ref = await client.refs.get(name, { latest: !permanent, signal })
  if (ref.root !== undefined) return { ...ref, root: ref.root }
  throw new CairnError('NOT_FOUND', `${name} was already removed, at sequence ${ref.sequence}`, {
    hint: 'list the names with cairn ref ls'
  })
}

/** Resolves with the trash entry, if there is one. */
export async function removeRoots(
  { signal }: Session,
  client: Client,
  roots: readonly RootToRemove[],
  { permanent = false, lifetime }: TrashFlags
): Promise<TrashEntry | undefined> {
  const trashed = permanent ? [] : roots.filter(isRestorable)
  const names = trashed.flatMap((one) => (one.type === 'name' ? one.ref : []))
  const pins = trashed.flatMap((one) => (one.type === 'pins' ? one.pins : []))
  const options = { signal, ...omitUndefined({ lifetimeMs: lifetime }) }
  const entry = trashed.length === 0 ? undefined : await client.trash.remove({ names, pins }, options)
  for (const one of roots.filter((root) => !trashed.includes(root))) {
    if (one.type === 'name') await client.refs.rm(one.ref.name, { signal })
    else {
      const { root, title: name, all = false } = one.selection
      await client.pins.rm(root, all ? { all } : omitUndefined({ name }))
    }
  }
  return entry
}

/** The removal of a link revokes it, which must need no quorum. An expired name is gone already. */
function isRestorable(root: RootToRemove): boolean {
  return root.type === 'name' ? root.ref.expired !== true : !root.pins.every(isLinkPin)
}

export function trashedText({ id, expiresMs }: TrashEntry): string {
  return (
    `It stays in the trash until ${momentText(expiresMs)}. ` +
    `To undo: cairn trash restore ${id}    To free the space: cairn trash purge ${id}`
  )
}

/** The field `trash` of a result. */
export function trashField(entry: TrashEntry | undefined) {
  return entry && { trash: { id: entry.id, bytes: entry.bytes, expiresMs: entry.expiresMs } }
}

export function reportRemoval(out: Output, entry: TrashEntry | undefined): void {
  out.info(entry === undefined ? GC_DELAY_NOTICE : trashedText(entry))
}
