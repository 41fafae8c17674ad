/** `cairn rm`: remove a name, a path within it, or a pin, by the label that `cairn ls` shows. */

import { createBackups } from '@cairn/backup'
import { encryptedRoot, parseStateTitle } from '@cairn/blocks'
import type { Client, Meant, TrashEntry } from '@cairn/client'
import { CairnError, facetsOf, TRASH_LIFETIME_MS_MAX } from '@cairn/core'
import { type Command, Option } from 'commander'
import { plural, quoted, safe } from '../output/format.ts'
import { confirm } from '../session/confirm.ts'
import { parseDuration } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { reportRemovedStates } from './backup-locks.ts'
import { type RemovalFlags, removalFlags } from './pin.ts'
import { checkUnlocked } from './rm-locked.ts'
import {
  type ExistingPath,
  existingPath,
  type ResolvedName,
  removeObjects,
  type TrashFlags
} from './rm-objects.ts'
import { checkBucketOwner, checkOwner } from './rm-owner.ts'
import {
  noPinError,
  type RootToRemove,
  readToRemove,
  removeRoots,
  reportRemoval,
  selectedPins,
  trashField
} from './rm-roots.ts'

export function addRm(root: Command, program: Program): void {
  const command = root
    .command('rm')
    .argument('<NAME[/PATH]|CID...>')
    .summary('remove a name, files within it, or a pin')
    .description(
      'Remove names, pins, or files and folders within a name. They go to the trash, ' +
        'and cairn trash restore brings them back. A share link is revoked for good.'
    )
  removalFlags(command)
    .option('--yes', 'do not ask before removing a versioned bucket')
    .addOption(
      new Option('--lifetime <TIME>', 'how long it stays in the trash (default: 7d)')
        .argParser((text) => parseDuration(text, 'a lifetime', TRASH_LIFETIME_MS_MAX))
        .conflicts('permanent')
    )
    .action(act(program, remove))
}

type RmFlags = RemovalFlags & TrashFlags & { yes?: boolean }

interface Argument {
  what: string
  resolved: Meant
}

/** `pinsOfRoot` includes the pins that stay. */
type Removal = Argument & RootToRemove & { pinsOfRoot?: number }

/** Every argument is resolved before anything is removed. The paths of one name are one step. */
async function remove(session: Session, args: string[], command: Command): Promise<void> {
  const { signal } = session
  const flags = command.opts<RmFlags>()
  if (flags.lifetime === 0)
    throw new CairnError('BAD_REQUEST', 'the lifetime must be above 0', { hint: 'use --permanent instead' })
  const client = await session.client()
  const paths: ExistingPath[] = []
  const removals: Removal[] = []
  for (const what of new Set(args)) {
    const resolved = await client.content.resolve(what, { signal })
    if (isPart(resolved, flags)) {
      if (!(await isPinned(client, resolved, signal))) {
        await checkBucketOwner(client, resolved.ref, signal)
        paths.push(await existingPath(client, resolved, signal))
        continue
      }
    } else if (flags.title === undefined && !flags.all) await checkOwner(client, resolved, signal)
    const { ref } = resolved
    const target =
      ref !== undefined && isEntireName(resolved, flags)
        ? await nameToRemove(session, client, { what, name: ref.name }, flags)
        : await pinsToRemove(session, client, { what, resolved }, flags)
    removals.push({ what, resolved, ...target })
  }
  for (const group of Map.groupBy(paths, ({ ref }) => `${ref.owner}/${ref.name}`).values())
    await removeObjects(session, client, group, flags)
  if (removals.length === 0) return
  const entry = await removeRoots(session, client, removals, flags)
  let lockedStates = 0
  for (const removal of removals) lockedStates += await report(session, { removal, entry }, flags)
  reportOtherPins(session, removals)
  if (entry !== undefined || lockedStates === 0) reportRemoval(session.out, entry)
}

async function nameToRemove(
  session: Session,
  client: Client,
  { what, name }: { what: string; name: string },
  flags: RmFlags
): Promise<RootToRemove> {
  const ref = await readToRemove(session, client, name, flags)
  await checkUnlocked(session, client, { what, root: ref.root, labels: [ref] }, flags.force)
  if (facetsOf(ref.metadata).bucket?.rules === 'versioning' && flags.yes !== true)
    await confirm(session, `${safe(name)} is a versioned bucket. All its versions will be removed with it.`)
  return { type: 'name', ref }
}

/** @throws CairnError NOT_FOUND, BAD_REQUEST */
async function pinsToRemove(
  session: Session,
  client: Client,
  { what, resolved }: Argument,
  { title: requested, all, force }: RmFlags
): Promise<RootToRemove & Pick<Removal, 'pinsOfRoot'>> {
  const { signal } = session
  const { path, ref, sequence, pin } = resolved
  const isWhole = path.length === 0
  const root = isWhole
    ? resolved.root
    : await client.content.locate([resolved.root, ...path].join('/'), { signal })
  const retainedAs = ref !== undefined && sequence !== undefined ? `${ref.name}@${sequence}` : undefined
  const selection = { root, title: isWhole ? (requested ?? pin?.name ?? retainedAs) : requested, all }
  const listed = await client.pins.list({ cid: root, signal })
  const pins = selectedPins(listed, selection)
  if (pins.length === 0) {
    const retainedBy = ref?.name ?? (await nameOf(client, `${root}`, signal))
    if (retainedBy === undefined) throw noPinError(selection)
    throw new CairnError('NOT_FOUND', `${what} has no pin of its own: it is part of ${retainedBy}`, {
      hint: `to remove the whole name: cairn rm ${quoted(retainedBy)}`
    })
  }
  if (isWhole) await checkUnlocked(session, client, { what, root, labels: pins }, force)
  return { type: 'pins', pins, selection, pinsOfRoot: listed.length }
}

/** Resolves with the number of removed states that a lock still retains outside the trash. */
async function report(
  session: Session,
  { removal, entry }: { removal: Removal; entry: TrashEntry | undefined },
  flags: RmFlags
): Promise<number> {
  const { out } = session
  const { what, resolved } = removal
  const { root, title: name } =
    removal.type === 'name' ? { root: removal.ref.root, title: removal.ref.name } : removal.selection
  out.result(
    { removed: `${root}`, name, ...trashField(entry) },
    () => `no longer kept: ${name === undefined ? '' : `${safe(name)}  `}${root}`
  )
  const remains = removal.type === 'name' ? await remainsText(session, removal.ref.name) : ''
  if (remains !== '')
    out.info(`still kept of its backups: ${remains}; to remove them too: cairn backup rm ${quoted(what)}`)
  if (isPart(resolved, flags))
    out.info(`removed its pin only; repeat the command to remove it from ${safe(resolved.ref.name)}`)
  const backup = parseStateTitle(resolved.pin?.name ?? name)?.name
  if (backup === undefined || entry !== undefined) return 0
  return await reportRemovedStates(session, (one) => one === backup)
}

function reportOtherPins({ out }: Session, removals: readonly Removal[]): void {
  const ofPins = removals.filter((removal) => removal.type === 'pins')
  for (const [root, some] of Map.groupBy(ofPins, ({ selection }) => `${selection.root}`)) {
    const others = (some[0]?.pinsOfRoot ?? 0) - some.flatMap(({ pins }) => pins).length
    if (others > 0)
      out.info(`still kept by ${plural(others, 'other pin')}; to remove all: cairn rm ${root} --all`)
  }
}

/** Empty unless the name was that of a backup. */
async function remainsText(session: Session, name: string): Promise<string> {
  const { states, hasPartial } = await createBackups(session).remains(name)
  const kinds = [states > 0 && plural(states, 'state'), hasPartial && 'a partial state']
  return kinds.filter(Boolean).join(' and ')
}

/** True if the argument is a path within a name and no option selects a pin. */
function isPart(resolved: Meant, { title, all = false }: RemovalFlags): resolved is ResolvedName {
  return resolved.ref !== undefined && resolved.path.length > 0 && title === undefined && !all
}

function isEntireName({ path, sequence }: Meant, { title, all = false }: RemovalFlags): boolean {
  return path.length === 0 && sequence === undefined && title === undefined && !all
}

/** True if this path has its own pin (`cairn pin add NAME/PATH`). That pin is removed first. */
async function isPinned(
  client: Client,
  { root, path, ref }: ResolvedName,
  signal: AbortSignal
): Promise<boolean> {
  const cid = await client.content.locate([root, ...path].join('/'), { signal }).catch(async (error) => {
    if (CairnError.is(error, 'BAD_REQUEST') && (await client.content.isEncrypted(root, { signal }))) {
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
  return cid !== undefined && (await client.pins.list({ cid, signal })).some(({ name }) => name === undefined)
}

/** The name that points to this CID, if any. */
async function nameOf(client: Client, cid: string, signal: AbortSignal): Promise<string | undefined> {
  return (await client.refs.list({ signal })).find(({ root }) => `${root}` === cid)?.name
}
