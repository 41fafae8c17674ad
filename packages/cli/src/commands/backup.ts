/**
 * `cairn backup`: a folder is put under a name, and each state of it has a title with its time, until there
 * are more than are wanted. Every command takes such a title: `cairn get 'photos@2026-01-31T120000/a.jpg'`.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import type { Client, Pin } from '@cairn/client'
import { CairnError, LIFETIME_MAX_MS } from '@cairn/core'
import type { Command } from 'commander'
import { ownCommand } from '../local/own-command.ts'
import { EXIT } from '../output/failure.ts'
import { duration, plural, safe, size } from '../output/format.ts'
import { GC_DELAY_NOTE } from '../output/refs.ts'
import { collect, parseCount, parseDuration, parseName } from '../session/parse.ts'
import { act, type GlobalOptions, type Program, type Session } from '../session/session.ts'

const KEEP = 30
/** The most states that are kept. Each is one line in `cairn ls`, and a claim on every block. */
const KEEP_MAX = 1_000
const EVERY_LEAST_MS = 1_000
/** How long until a failed backup is tried again, ms, unless the next is due sooner. */
const AGAIN_MS = 10 * 60_000
/** Between looks whether the next is due, ms: a machine that slept notices it so late. */
const LOOK_MS = 60_000
/** The exit codes of `put` when it has kept all that it could. */
const KEPT: readonly number[] = [EXIT.ok, EXIT.underReplicated, EXIT.incomplete]

const TIME = /^\d{4}-\d\d-\d\dT\d{6}$/

interface Flags {
  name: string
  every?: number
  encrypt?: boolean
  keep: number
  hidden?: boolean
  exclude?: string[]
}

export function addBackup(root: Command, program: Program): void {
  const backup = root
    .command('backup')
    .summary('keep a folder as it is now, and as it was before')
    .description('Each night: cairn backup ~/Photos --name photos --every 1d. More: cairn backup run --help.')
    .helpCommand(false)
  backup
    .command('run', { isDefault: true })
    .argument('<PATH>')
    .summary('keep it now, and again if told')
    .description('What has not changed is not read again. Without --every it is for cron and timers.')
    .requiredOption('--name <NAME>', 'the name that it is kept under', parseName)
    .option('--every <TIME>', 'go on, and do it again so often, e.g. 1d', parseEvery)
    .option(
      '--keep <K>',
      'states that can be had back',
      (text) => parseCount(text, 'a number of states', { least: 1, most: KEEP_MAX }),
      KEEP
    )
    .option('--encrypt', 'no member can read it (see cairn put)')
    .option('--hidden', 'take hidden files too')
    .option('--exclude <PATTERN>', 'leave out what matches, as a line of .gitignore; again for more', collect)
    .action(act(program, run))
  backup
    .command('ls')
    .argument('<NAME>', '', parseName)
    .summary('the states that can be had back')
    .action(act(program, list))
  backup
    .command('rm')
    .argument('<NAME>', '', parseName)
    .summary('keep none of it any longer: neither the name nor its states')
    .action(act(program, remove))
}

/** @throws CairnError BAD_REQUEST */
export function parseEvery(text: string): number {
  const ms = parseDuration(text, 'a time between backups', LIFETIME_MAX_MS)
  if (ms >= EVERY_LEAST_MS) return ms
  throw new CairnError('BAD_REQUEST', `--every ${text} is too often`, { hint: 'a second is the least' })
}

async function run(session: Session, path: string, command: Command): Promise<number> {
  const { out, signal } = session
  const flags = command.opts<Flags>()
  const { every } = flags
  if (every === undefined) return backUp(session, path, command)
  for (;;) {
    const started = now()
    const failure = await backUp(session, path, command).then(
      (code) => (KEPT.includes(code) ? undefined : `put ended with ${code}`),
      (error: Error) => error.message
    )
    signal.throwIfAborted()
    if (failure !== undefined) out.warn(`no backup this time: ${failure}`)
    const nextMs = failure === undefined ? every : Math.min(every, AGAIN_MS)
    out.note(`the next in ${duration(leftOf(nextMs, started, now()))}`)
    for (let leftMs = 1; leftMs > 0; ) {
      leftMs = leftOf(nextMs, started, now())
      await wait(Math.min(leftMs, LOOK_MS), undefined, { signal })
    }
  }
}

/** The time of day, and a clock that nobody sets. */
interface Clocks {
  dayMs: number
  runMs: number
}

const now = (): Clocks => ({ dayMs: Date.now(), runMs: performance.now() })

/**
 * What is left of a time since its start, by the clock that is further: one stands still while the machine
 * sleeps, the other may be set back.
 */
export function leftOf(ms: number, { dayMs, runMs }: Clocks, at: Clocks): number {
  return Math.max(0, ms - Math.max(at.dayMs - dayMs, at.runMs - runMs))
}

/** Makes one backup. Returns the exit code of `put`. */
async function backUp(session: Session, path: string, command: Command): Promise<number> {
  const { out, signal } = session
  const { name, keep } = command.opts<Flags>()
  const code = await put(session, path, command)
  if (!KEPT.includes(code)) return code
  const client = await session.client()
  const { root, hiddenAs } = await client.refs.get(name, { signal })
  if (root === undefined) throw new CairnError('NOT_FOUND', `${safe(name)} was removed meanwhile`)
  const states = await statesOf(client, name, signal)
  if (states[0]?.root.equals(root) !== true) {
    const title = nextTitle(name, states[0]?.name, new Date())
    const pin = await client.pins.add(root, { name: title, hide: hiddenAs !== undefined, signal })
    states.unshift(pin)
    out.result({ title, root }, () => `${title}  ${root}`)
  } else out.note(`nothing has changed since ${states[0].name}`)
  for (const old of states.slice(keep)) await client.pins.rm(old.root, { name: old.name ?? '' })
  return code
}

/**
 * Runs `put` in a process of its own, as it was typed. The memory that a large tree needs is free between two
 * backups.
 */
async function put(session: Session, path: string, command: Command): Promise<number> {
  const { name, hidden, encrypt, exclude = [] } = command.opts<Flags>()
  const { json, quiet, key, node = [] } = command.optsWithGlobals<GlobalOptions>()
  const { command: program, args } = ownCommand()
  const flags = [
    ...['--home', session.home, ...node.flatMap((url) => ['--node', url])],
    ...(json === true ? ['--json'] : []),
    ...(quiet === true ? ['--quiet'] : []),
    ...(key === undefined ? [] : ['--key', key]),
    // each state has a pin of its own, so the name itself need keep no earlier one
    ...['put', '--name', name, '--keep', '0'],
    ...(hidden === true ? ['--hidden'] : []),
    ...(encrypt === true ? ['--encrypt'] : []),
    ...exclude.flatMap((pattern) => ['--exclude', pattern])
  ]
  const child = spawn(program, [...args, ...flags, '--', path], { stdio: ['ignore', 'inherit', 'inherit'] })
  const stop = () => child.kill('SIGTERM')
  session.signal.addEventListener('abort', stop, { once: true })
  try {
    const [code] = (await once(child, 'exit')) as [number | null]
    session.signal.throwIfAborted()
    return code ?? EXIT.failure
  } finally {
    session.signal.removeEventListener('abort', stop)
  }
}

/**
 * `photos@2026-01-31T120000`, in UTC, so that titles sort by time. The oldest states go first: where the
 * clock was set back since the latest, the next is called after that, or it would go before all others.
 */
export function nextTitle(name: string, latest: string | undefined, time: Date): string {
  const [, day, hour, minute, second] = /@(.{10})T(..)(..)(..)$/.exec(latest ?? '') ?? []
  const latestMs = day === undefined ? 0 : Date.parse(`${day}T${hour}:${minute}:${second}Z`)
  const atMs = Math.max(latestMs + 1_000, time.getTime())
  return `${name}@${new Date(atMs).toISOString().slice(0, 19).replaceAll(':', '')}`
}

/** All states, the latest first. */
export async function statesOf(client: Client, name: string, signal: AbortSignal): Promise<Pin[]> {
  const found: Pin[] = []
  for await (const pin of client.pins.list({ signal })) {
    const title = pin.name ?? ''
    if (title.startsWith(`${name}@`) && TIME.test(title.slice(name.length + 1))) found.push(pin)
  }
  return found.sort((a, b) => ((a.name ?? '') < (b.name ?? '') ? 1 : -1))
}

async function list(session: Session, name: string): Promise<number> {
  const { out, signal } = session
  const states = await statesOf(await session.client(), name, signal)
  await out.list(states, ['STATE', '>SINCE', '>SIZE'], ({ name: title = '', createdMs, bytes }) => {
    return [safe(title), `${duration(Math.max(0, Date.now() - createdMs))} ago`, size(bytes)]
  })
  const [latest] = states
  if (latest === undefined)
    out.note(`there is no backup of ${safe(name)}: cairn backup PATH --name ${safe(name)}`)
  else
    out.note(`${plural(states.length, 'state')}; get one back: cairn get '${safe(latest.name ?? '')}/FILE'`)
  return latest === undefined ? EXIT.notFound : EXIT.ok
}

async function remove({ out, signal, ...session }: Session, name: string): Promise<void> {
  const client = await session.client()
  const states = await statesOf(client, name, signal)
  if (states.length === 0) {
    throw new CairnError('NOT_FOUND', `there is no backup of ${name}`, {
      hint: 'cairn ls shows what is kept, and cairn rm removes it'
    })
  }
  for (const [done, { root, name: title = '' }] of states.entries()) {
    out.live.show(() => `${done} of ${plural(states.length, 'state')} removed`)
    await client.pins.rm(root, { name: title })
  }
  const named = (await client.refs.list({ signal })).find((ref) => ref.name === name)
  if (named?.root !== undefined) await client.refs.rm(name, { signal })
  out.result({ name, states: states.length }, () => {
    return `no longer kept: ${safe(name)}, and ${plural(states.length, 'state')} of it`
  })
  out.note(GC_DELAY_NOTE)
}
