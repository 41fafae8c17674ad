/** `cairn pin`: content that is kept by its CID, and for how long. */
import { CairnError, given, isRefName } from '@cairn/core'
import type { Command } from 'commander'
import { count, duration, operand, plural, safe, size } from '../output/format.ts'
import { GC_DELAY_NOTE } from '../output/refs.ts'
import { parseReplicas } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { lifetimeOption } from './options.ts'

export function addPin(root: Command, program: Program): void {
  const pin = root.command('pin').summary('what is kept: add, ls, rm').helpCommand(false)
  pin
    .command('add')
    .argument('<CID|NAME[/PATH]>')
    .summary('keep what is stored already, or change how')
    .option('--replicas <N>', 'copies of it', parseReplicas)
    .addOption(lifetimeOption('how long it is kept, e.g. 30d; 0: without end'))
    .option('--title <TEXT>', 'what it is called in lists')
    .action(act(program, addOne))
  pin.command('ls').summary('what is kept').action(act(program, listPins))
  removalFlags(pin.command('rm').argument('<CID|NAME[/PATH]>').summary('keep it no longer')).action(
    act(program, removePin)
  )
}

export interface RemovalFlags {
  title?: string
  all?: boolean
}

export function removalFlags(command: Command): Command {
  return command
    .option('--title <TEXT>', 'the pin with this title; each title keeps the content by itself')
    .option('--all', 'all its pins, whoever made them')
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
    ...given({ replicas, lifetimeMs: lifetime, name: title })
  })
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
  if (listed === 0) out.note('nothing is pinned yet: cairn put PATH')
}

async function removePin(session: Session, what: string, command: Command): Promise<void> {
  const { title, all } = command.opts<RemovalFlags>()
  const client = await session.client()
  const cid = await client.locate(what, { signal: session.signal })
  try {
    await client.pins.rm(cid, { ...given({ name: title }), all: all === true })
  } catch (error) {
    // What a name keeps is no pin: whoever means the name is told how that goes.
    if (!CairnError.is(error, 'NOT_FOUND') || !isRefName(what) || what === `${cid}`) throw error
    throw new CairnError('NOT_FOUND', error.message, {
      hint: `the name itself goes with: cairn rm ${operand(what)}`
    })
  }
  session.out.result({ removed: cid.toString() }, () => `no longer pinned: ${cid}`)
  session.out.note(GC_DELAY_NOTE)
}
