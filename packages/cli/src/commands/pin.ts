/** `cairn pin`: retain content by CID, optionally for a limited time. */
import { CairnError, isRefName, omitUndefined } from '@cairn/core'
import { isAutomaticPin } from '@cairn/core/internal'
import type { Command } from 'commander'
import { count, duration, operand, plural, safe, size } from '../output/format.ts'
import { GC_DELAY_NOTICE } from '../output/refs.ts'
import { parseReplicas } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { lifetimeOption } from './options.ts'
import { checkUnlocked, forceOption, selectedPins, trashLocked } from './rm-locked.ts'

export function addPin(root: Command, program: Program): void {
  const pin = root.command('pin').summary('retain content by CID: add, ls, rm').helpCommand(false)
  pin
    .command('add')
    .argument('<CID|NAME[/PATH]>')
    .summary('pin stored content, or change a pin')
    .option('--replicas <N>', 'number of copies', parseReplicas)
    .addOption(lifetimeOption('expire after this time, e.g. 30d; 0 for never'))
    .option('--title <TEXT>', 'label to show in lists')
    .action(act(program, addOne))
  pin.command('ls').summary('list pins').action(act(program, listPins))
  removalFlags(pin.command('rm').argument('<CID|NAME[/PATH]>').summary('remove a pin')).action(
    act(program, removePin)
  )
}

export interface RemovalFlags {
  title?: string
  all?: boolean
  force?: boolean
}

export function removalFlags(command: Command): Command {
  return command
    .option('--title <TEXT>', 'remove the pin with this title (each title is a separate pin)')
    .option('--all', 'remove all your pins of the content, whatever their titles')
    .addOption(forceOption())
}

async function addOne(session: Session, what: string, command: Command): Promise<void> {
  const { replicas, lifetime, title } = command.opts<{
    replicas?: number
    lifetime?: number
    title?: string
  }>()
  const client = await session.client()
  const pin = await client.pins.add(what, {
    signal: session.signal,
    ...omitUndefined({ replicas, lifetimeMs: lifetime, name: title })
  })
  if (title === undefined && isAutomaticPin(pin)) {
    const message = `no pin was created: this changed ${safe(pin.name ?? '')}, which Cairn removes later`
    const hint = `to retain its content, run: cairn pin add ${pin.root} --title TITLE`
    const isFactorChange = replicas !== undefined && lifetime === undefined
    // Otherwise the node runs release 0.5.0, or cannot decrypt the title.
    if (!isFactorChange) throw new CairnError('BAD_REQUEST', message, { hint })
    session.out.warn(`${message}\n  ${hint}`)
  }
  session.out.result(pin, () => {
    const until = pin.lifetimeMs === 0 ? '' : `  for ${duration(pin.lifetimeMs)}`
    return `${pin.root}  ${plural(pin.replicas, 'replica')}${until}`
  })
}

export async function listPins(session: Session): Promise<void> {
  const { out, signal } = session
  const pins = (await session.client()).pins.list({ signal })
  const columns = ['NAME', '>SIZE', '>BLOCKS', '>REPLICAS', '>SINCE', 'CID']
  const listed = await out.list(pins, columns, (pin) => [
    safe(pin.name ?? '-'),
    size(pin.bytes),
    count(pin.blocks),
    String(pin.replicas),
    `${duration(Math.max(0, Date.now() - pin.createdMs))} ago`,
    pin.root.toString()
  ])
  if (listed === 0) out.info('Nothing is pinned yet. Add data: cairn put PATH')
}

async function removePin(session: Session, what: string, command: Command): Promise<void> {
  const { title, all, force } = command.opts<RemovalFlags>()
  const client = await session.client()
  const cid = await client.locate(what, { signal: session.signal })
  const pins = selectedPins(await client.pins.list({ signal: session.signal }), cid, { title, all })
  if (await checkUnlocked(session, client, { what, root: cid, labels: pins }, force))
    return await trashLocked(session, client, { names: [], pins })
  try {
    await client.pins.rm(cid, { ...omitUndefined({ name: title }), all: all === true })
  } catch (error) {
    // A name is not a pin: point the user to the command that removes names.
    if (!CairnError.is(error, 'NOT_FOUND') || !isRefName(what) || what === `${cid}`) throw error
    throw new CairnError('NOT_FOUND', error.message, {
      hint: `to remove the name: cairn rm ${operand(what)}`
    })
  }
  session.out.result({ removed: cid.toString() }, () => `no longer pinned: ${cid}`)
  session.out.info(GC_DELAY_NOTICE)
}
