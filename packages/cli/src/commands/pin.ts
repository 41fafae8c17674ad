/** `cairn pin`: retain content by CID, optionally for a limited time. */
import type { Pin } from '@cairn/client'
import { titledPin } from '@cairn/client/internal'
import { CairnError, hasOneOwner, isAutomaticPin, isRefName, omitUndefined } from '@cairn/core'
import type { Command } from 'commander'
import { count, duration, operand, plural, safe, size } from '../output/format.ts'
import { parseReplicas } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { lifetimeOption } from './options.ts'
import { checkUnlocked, forceOption } from './rm-locked.ts'
import {
  noPinError,
  permanentOption,
  removeRoots,
  reportRemoval,
  selectedPins,
  trashField
} from './rm-roots.ts'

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
  removalFlags(pin.command('rm').argument('<CID|NAME[/PATH]>').summary('move a pin to the trash')).action(
    act(program, removePin)
  )
}

export interface RemovalFlags {
  title?: string
  all?: boolean
  force?: boolean
  permanent?: boolean
}

export function removalFlags(command: Command): Command {
  return command
    .option('--title <TEXT>', 'remove the pin with this title (each title is a separate pin)')
    .option('--all', 'remove all your pins of the content, whatever their titles')
    .addOption(forceOption())
    .addOption(permanentOption())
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
    // Otherwise the node cannot decrypt the title.
    if (!isFactorChange) throw new CairnError('BAD_REQUEST', message, { hint })
    session.out.warn(`${message}\n  ${hint}`)
  }
  session.out.result(pin, () => {
    const until = pin.lifetimeMs === 0 ? '' : `  for ${duration(pin.lifetimeMs)}`
    return `${pin.root}  ${plural(pin.replicas, 'replica')}${until}`
  })
}

/** Several machines of one person may each have a record of a pin. `pin rm` removes them together. */
async function* distinct(pins: AsyncIterable<Pin>): AsyncGenerator<Pin, void> {
  const seen = new Set<string>()
  for await (const pin of pins) {
    const key = JSON.stringify([`${pin.root.toV1()}`, pin.name])
    if (!seen.has(key)) yield pin
    seen.add(key)
  }
}

export async function listPins(session: Session): Promise<void> {
  const { out, signal } = session
  const client = await session.client()
  const all = client.pins.list({ signal })
  const pins = hasOneOwner((await client.node()).network) ? all : distinct(all)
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
  const { out, signal } = session
  const flags = command.opts<RemovalFlags>()
  const client = await session.client()
  const titled = titledPin(await client.content.resolve(what, { signal }))
  const root = titled?.root ?? (await client.content.locate(what, { signal }))
  const selection = { root, title: flags.title ?? titled?.name, all: flags.all }
  const pins = selectedPins(await client.pins.list({ cid: root, signal }), selection)
  if (pins.length === 0) {
    const error = noPinError(selection)
    if (!isRefName(what) || what === `${root}`) throw error
    throw new CairnError('NOT_FOUND', error.message, {
      hint: `to remove the name: cairn rm ${operand(what)}`
    })
  }
  await checkUnlocked(session, client, { what, root, labels: pins }, flags.force)
  const entry = await removeRoots(session, client, [{ type: 'pins', pins, selection }], flags)
  out.result({ removed: `${root}`, ...trashField(entry) }, () => `no longer pinned: ${root}`)
  reportRemoval(out, entry)
}
