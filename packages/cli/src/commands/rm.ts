/** `cairn rm`: remove a name, a path within it, or a pin, by the label that `cairn ls` shows. */

import { statesOf } from '@cairn/backup/internal'
import { encryptedRoot } from '@cairn/blocks'
import { parseStateTitle } from '@cairn/blocks/internal'
import type { Client, Meant, Pin, Ref } from '@cairn/client'
import { CairnError, RULES_MARK, TRASH_LIFETIME_MS_MAX } from '@cairn/core'
import { type Command, Option } from 'commander'
import { plural, quoted, safe } from '../output/format.ts'
import { GC_DELAY_NOTICE } from '../output/refs.ts'
import { confirm } from '../session/confirm.ts'
import { parseDuration } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { reportRemovedStates } from './backup-locks.ts'
import { type RemovalFlags, removalFlags } from './pin.ts'
import { checkUnlocked, isHidden, selectedPins, trashLocked } from './rm-locked.ts'
import {
  type ExistingPath,
  existingPath,
  type ResolvedName,
  removeObjects,
  type TrashFlags
} from './rm-objects.ts'
import { checkBucketOwner, checkOwner } from './rm-owner.ts'

export function addRm(root: Command, program: Program): void {
  const command = root
    .command('rm')
    .argument('<NAME[/PATH]|CID...>')
    .summary('remove a name, files within it, or a pin')
    .description(
      'Remove names, pins, or files and folders within a name. Files and folders go to the trash, ' +
        'and cairn trash restore brings them back.'
    )
  removalFlags(command)
    .option('--yes', 'do not ask before removing a versioned bucket')
    .option('--lifetime <TIME>', 'how long removed files stay in the trash (default: 7d)', (text) =>
      parseDuration(text, 'a lifetime', TRASH_LIFETIME_MS_MAX)
    )
    .addOption(new Option('--permanent', 'do not put anything in the trash').conflicts('lifetime'))
    .action(act(program, remove))
}

/** Every argument is resolved before anything is removed. The paths of one name are one step. */
async function remove(session: Session, args: string[], command: Command): Promise<void> {
  const { signal } = session
  const flags = command.opts<Removal['flags'] & TrashFlags>()
  if (flags.lifetime === 0)
    throw new CairnError('BAD_REQUEST', 'the lifetime must be above 0', { hint: 'use --permanent instead' })
  const client = await session.client()
  const paths: ExistingPath[] = []
  const others: Removal[] = []
  const locked = { names: [] as Ref[], pins: [] as Pin[] }
  let pins: Promise<Pin[]> | undefined
  const allPins = () => (pins ??= Promise.resolve(client.pins.list({ signal })))
  for (const what of new Set(args)) {
    const resolved = await client.meant(what, { signal })
    if (isPart(resolved, flags)) {
      if (!(await isPinned(client, resolved, await allPins(), signal))) {
        await checkBucketOwner(client, resolved.ref, signal)
        paths.push(await existingPath(client, { what, ...resolved }, signal))
        continue
      }
    } else if (flags.title === undefined && !flags.all) await checkOwner(client, resolved, signal)
    const { root, path, ref, pin } = resolved
    const isName = ref !== undefined && isEntireName(what, resolved, flags)
    const selection = { title: flags.title ?? pin?.name, all: flags.all }
    const labels = isName ? [ref] : path.length > 0 ? [] : selectedPins(await allPins(), root, selection)
    const isLocked = await checkUnlocked(session, client, { what, root, labels }, flags.force)
    // A bucket, whose name is not encrypted, has settings and versions that the trash would not restore.
    if (!isLocked || flags.permanent || (isName && !isHidden(ref)))
      others.push({ what, resolved, flags, session })
    else if (isName) locked.names.push(await client.refs.get(ref.name, { signal }))
    else locked.pins.push(...(labels as Pin[]).filter((one) => !locked.pins.includes(one)))
  }
  if (locked.names.length + locked.pins.length > 0) await trashLocked(session, client, locked, flags.lifetime)
  for (const group of Map.groupBy(paths, ({ ref }) => `${ref.owner}/${ref.name}`).values())
    await removeObjects(session, client, group, flags)
  for (const removal of others) await removeNameOrPin(client, removal)
}

async function removeNameOrPin(client: Client, removal: Removal): Promise<void> {
  const { what, resolved, flags } = removal
  const { out, signal } = removal.session
  const removed = await removeResolved(client, removal)
  const name = removed.name === undefined ? '' : `${safe(removed.name)}  `
  out.result(removed, () => `no longer kept: ${name}${removed.removed}`)
  const states = resolved.ref === undefined ? [] : await statesOf(client, resolved.ref.name, signal)
  if (removed.name === resolved.ref?.name && states.length > 0) {
    const still = `still kept of its backups: ${plural(states.length, 'state')}`
    out.info(`${still}; to remove them too: cairn backup rm ${quoted(what)}`)
  }
  if (isPart(resolved, flags)) {
    out.info(`removed its pin only; repeat the command to remove it from ${safe(resolved.ref.name)}`)
  }
  const backup = parseStateTitle(resolved.pin?.name ?? removed.name)?.name
  const locked =
    backup === undefined ? 0 : await reportRemovedStates(removal.session, (one) => one === backup)
  if (locked === 0) out.info(GC_DELAY_NOTICE)
}

/** True if the argument is a path within a name and no option selects a pin. */
function isPart(resolved: Meant, { title, all = false }: RemovalFlags): resolved is ResolvedName {
  return resolved.ref !== undefined && resolved.path.length > 0 && title === undefined && !all
}

/** The number in `NAME@3`. */
function sequenceIn(what: string, { ref }: Meant): string | undefined {
  return ref?.name === what ? undefined : /@(\d+)$/.exec(what)?.[1]
}

function isEntireName(what: string, resolved: Meant, { title, all = false }: RemovalFlags): boolean {
  return resolved.path.length === 0 && sequenceIn(what, resolved) === undefined && title === undefined && !all
}

/** True if this path has its own pin (`cairn pin add NAME/PATH`). That pin is removed first. */
async function isPinned(
  client: Client,
  { root, path, ref }: ResolvedName,
  pins: readonly Pin[],
  signal: AbortSignal
): Promise<boolean> {
  const cid = await client.locate([root, ...path].join('/'), { signal }).catch(async (error) => {
    if (CairnError.is(error, 'BAD_REQUEST') && (await client.isEncrypted(root, { signal }))) {
      // An object of an encrypted bucket can be removed, but cannot have a pin.
      if (encryptedRoot(root, await client.getBlock(root, { signal, decrypt: false })) === undefined)
        return undefined
      const message = `nothing was removed: ${safe(ref.name)} is an encrypted folder and cannot be edited`
      throw new CairnError('BAD_REQUEST', message, {
        hint: `delete the path in your local copy, then run: cairn put DIR --name ${quoted(ref.name)}`
      })
    }
    if (CairnError.is(error, 'NOT_FOUND')) return undefined // a key that is not a path, such as a//b
    if (CairnError.is(error, 'DATA_LOST')) return undefined
    if (!CairnError.is(error, 'WRONG_SECRET')) throw error
    // Unless the root needs the missing key too, this is an object that only S3 decrypts.
    await client.getBlock(root, { signal, decrypt: true })
    return undefined
  })
  return pins.some((pin) => pin.name === undefined && cid?.equals(pin.root))
}

interface Removal {
  what: string
  resolved: Meant
  flags: RemovalFlags & { yes?: boolean }
  session: Session
}

async function removeResolved(
  client: Client,
  { what, resolved, flags, session }: Removal
): Promise<{ removed: string; name?: string }> {
  const { title, all = false, yes = false } = flags
  const { signal } = session
  const { root, path, ref, pin } = resolved
  const sequence = sequenceIn(what, resolved)
  if (ref !== undefined && isEntireName(what, resolved, flags)) {
    const { metadata } = await client.refs.get(ref.name, { signal })
    if (metadata[RULES_MARK] === 'versioning' && !yes) {
      await confirm(
        session,
        `${safe(ref.name)} is a versioned bucket. All its versions will be removed with it.`
      )
    }
    await client.refs.rm(ref.name, { signal })
    return { removed: `${root}`, name: ref.name }
  }
  const cid = path.length === 0 ? root : await client.locate([root, ...path].join('/'), { signal })
  const retainedAs = ref !== undefined && sequence !== undefined ? `${ref.name}@${sequence}` : undefined
  const label = path.length === 0 ? (title ?? pin?.name ?? retainedAs) : title
  try {
    await client.pins.rm(cid, { ...(label === undefined || all ? {} : { name: label }), all })
  } catch (error) {
    if (!CairnError.is(error, 'NOT_FOUND')) throw error
    const retainedBy = ref?.name ?? (await nameOf(client, `${cid}`, signal))
    if (retainedBy === undefined) throw error
    throw new CairnError('NOT_FOUND', `${what} has no pin of its own: it is part of ${retainedBy}`, {
      hint: `to remove the whole name: cairn rm ${quoted(retainedBy)}`
    })
  }
  return { removed: `${cid}`, ...(label === undefined ? {} : { name: label }) }
}

/** The name that points to this CID, if any. */
async function nameOf(client: Client, cid: string, signal: AbortSignal): Promise<string | undefined> {
  return (await client.refs.list({ signal })).find(({ root }) => `${root}` === cid)?.name
}
