/** `cairn rm`: remove a name, a path within it, or a pin, by the label that `cairn ls` shows. */
import type { Client, Meant } from '@cairn/client'
import { CairnError, RULES_MARK } from '@cairn/core'
import type { Command } from 'commander'
import { plural, quoted, safe } from '../output/format.ts'
import { GC_DELAY_NOTE } from '../output/refs.ts'
import { confirm } from '../session/confirm.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { statesOf } from '../trees/backup-states.ts'
import { type RemovalFlags, removalFlags } from './pin.ts'
import { type MeantByName, removeObjects } from './rm-objects.ts'

export function addRm(root: Command, program: Program): void {
  const command = root
    .command('rm')
    .argument('<NAME[/PATH]|CID>')
    .summary('remove a name, a file within it, or a pin')
  removalFlags(command)
    .option('--yes', 'do not ask before removing a versioned bucket')
    .action(act(program, remove))
}

async function remove(session: Session, what: string, command: Command): Promise<void> {
  const { out, signal } = session
  const flags = command.opts<RemovalFlags & { yes?: boolean }>()
  const client = await session.client()
  const meant = await client.meant(what, { signal })
  if (isPart(meant, flags) && !(await isPinned(client, meant, signal))) {
    const told = await removeObjects(session, client, { what, ...meant })
    const { name, removed, objects } = told
    out.result(told, () => `removed from ${safe(name)}: ${safe(removed)}  ${plural(objects, 'file')}`)
    return out.note(`Earlier states and versions keep their data.\n${GC_DELAY_NOTE}`)
  }
  const told = await removeResolved(client, { what, meant, flags, session })
  const name = told.name === undefined ? '' : `${safe(told.name)}  `
  out.result(told, () => `no longer kept: ${name}${told.removed}`)
  const states = meant.ref === undefined ? [] : await statesOf(client, meant.ref.name, signal)
  if (told.name === meant.ref?.name && states.length > 0) {
    const still = `still kept of its backups: ${plural(states.length, 'state')}`
    out.note(`${still}; to remove them too: cairn backup rm ${quoted(what)}`)
  }
  if (isPart(meant, flags)) {
    out.note(`removed its pin only; repeat the command to remove it from ${safe(meant.ref.name)}`)
  }
  out.note(GC_DELAY_NOTE)
}

/** True if the argument is a path within a name and no option selects a pin. */
function isPart(meant: Meant, { title, all = false }: RemovalFlags): meant is MeantByName {
  return meant.ref !== undefined && meant.path.length > 0 && title === undefined && !all
}

/** True if this path has its own pin (`cairn pin add NAME/PATH`). That pin is removed first. */
async function isPinned(client: Client, { root, path }: Meant, signal: AbortSignal): Promise<boolean> {
  const cid = await client.locate([root, ...path].join('/'), { signal }).catch((error) => {
    if (CairnError.is(error, 'NOT_FOUND')) return undefined // a key that is not a path, such as a//b
    throw error
  })
  for await (const pin of client.pins.list({ signal })) {
    if (pin.name === undefined && cid?.equals(pin.root)) return true
  }
  return false
}

interface Removal {
  what: string
  meant: Meant
  flags: RemovalFlags & { yes?: boolean }
  session: Session
}

async function removeResolved(
  client: Client,
  { what, meant, flags: { title, all = false, yes = false }, session }: Removal
): Promise<{ removed: string; name?: string }> {
  const { signal } = session
  const { root, path, ref, pin } = meant
  const sequence = ref?.name === what ? undefined : /@(\d+)$/.exec(what)?.[1]
  if (ref !== undefined && path.length === 0 && sequence === undefined && title === undefined && !all) {
    const { owner, metadata } = await client.refs.get(ref.name, { signal })
    if (owner !== ref.owner) throw notOwnerError(ref)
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
  const spared = ref !== undefined && sequence !== undefined ? `${ref.name}@${sequence}` : undefined
  const label = path.length === 0 ? (title ?? pin?.name ?? spared) : title
  try {
    await client.pins.rm(cid, { ...(label === undefined || all ? {} : { name: label }), all })
  } catch (error) {
    if (!CairnError.is(error, 'NOT_FOUND')) throw error
    const keeps = ref?.name ?? (await nameOf(client, `${cid}`, signal))
    if (keeps === undefined) throw error
    throw new CairnError('NOT_FOUND', `${what} has no pin of its own: it is part of ${keeps}`, {
      hint: `to remove the whole name: cairn rm ${quoted(keeps)}`
    })
  }
  return { removed: `${cid}`, ...(label === undefined ? {} : { name: label }) }
}

/** The name that points to this CID, if any. */
async function nameOf(client: Client, cid: string, signal: AbortSignal): Promise<string | undefined> {
  return (await client.refs.list({ signal })).find(({ root }) => `${root}` === cid)?.name
}

function notOwnerError({ owner, name }: { owner: string; name: string }): CairnError {
  return new CairnError('UNAUTHORIZED', `${name} belongs to ${owner}; only its owner can remove it`, {
    hint: 'run the command on that node, or add --key NAME if the key is yours'
  })
}
