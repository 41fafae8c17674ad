/** `cairn disk`: list, add and drain the disks of a running node. */
import { isAbsolute, resolve } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import type { Client, DiskStatus } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { count, plural, safe, size, table } from '../output/format.ts'
import { bar } from '../output/progress.ts'
import { parseDisk, withHome } from '../session/disk-spec.ts'
import { act, type Program, type Session } from '../session/session.ts'

/** Polling interval of a drain, ms. */
const POLL_MS = 250

export function addDisk(root: Command, program: Program): void {
  const disk = root
    .command('disk')
    .summary("manage this node's disks: ls, add, drain")
    .description(
      'A node spreads its blocks over its disks by size, and keeps serving while they move. A disk that ' +
        'fails or is not mounted costs only its own blocks, which other nodes restore.'
    )
    .helpCommand(false)
  disk.command('ls').summary('list the disks').action(act(program, list))
  disk
    .command('add')
    .argument('<PATH[:SIZE]>', 'an existing folder, and the space to use, e.g. /mnt/b:4TB')
    .summary('add a disk, or replace one that is missing or has failed')
    .description(
      "Add a disk. Its share of the node's blocks moves to it in the background. The default size is 90% " +
        'of the free space of a mount point, and half of it for another folder. With the path of a missing ' +
        'or failed disk, use the disk that is mounted there now. With that of a draining disk, cancel ' +
        'the drain.'
    )
    .action(act(program, add))
  disk
    .command('drain')
    .argument('<PATH>', 'a disk that `cairn disk ls` shows')
    .summary("move a disk's blocks to the other disks, and stop using it")
    .description(
      "Move a disk's blocks to the node's other disks, and remove its store. The drain continues after " +
        'Ctrl-C and after a restart of the node.'
    )
    .option('--no-wait', 'return once the drain has begun')
    .option('--force', 'give up the blocks of a missing or failed disk')
    .action(act(program, drain))
}

async function list(session: Session): Promise<void> {
  const { out, signal } = session
  const disks = await (await session.firstClient()).admin.disks.list({ signal })
  out.report({ disks }, () => {
    const rows = disks.map(({ path, state, moving, blocks, diskBytes, capacity }) => {
      const isOffline = state === 'missing' || state === 'failed' || state === 'drained'
      const used = isOffline ? ['-', '-'] : [count(blocks), size(diskBytes)]
      return [safe(path), ...used, size(capacity), moving && state === 'ok' ? 'ok, rebalancing' : state]
    })
    const problems = disks.flatMap(({ problem }) => (problem === undefined ? [] : [`! ${safe(problem)}`]))
    return [table(['PATH', '>BLOCKS', '>USED', '>SIZE', 'STATE'], rows), ...problems].join('\n')
  })
}

/** An absolute path is passed on as it is, because the node may run on another system. */
const fullPath = (path: string): string => (isAbsolute(path) ? path : resolve(path))

async function add(session: Session, text: string): Promise<void> {
  const { out, signal } = session
  const { path, capacity } = parseDisk(text)
  const disk = await (await session.firstClient()).admin.disks.add(fullPath(path), { capacity, signal })
  out.report(disk, () => `${safe(disk.path)} is a disk of this node, with ${size(disk.capacity)}`)
  if (disk.problem !== undefined) out.warn(safe(disk.problem))
  out.info('Its share of the blocks moves to it in the background. Watch: cairn disk ls')
}

async function drain(session: Session, text: string, command: Command): Promise<void> {
  const { out, signal } = session
  const { wait: waits, force } = command.opts<{ wait: boolean; force?: boolean }>()
  const client = await session.firstClient()
  const initial = await client.admin.disks.drain(fullPath(withHome(text)), { force, signal })
  const disk = waits ? await untilDrained(session, client, initial) : initial
  const outcome =
    disk.state !== 'drained'
      ? 'is being drained; keep it attached until cairn disk ls shows it as drained'
      : force === true
        ? 'is no longer used; keep it until cairn status NAME shows that your data is complete without it'
        : 'is no longer used and can be removed'
  out.report(disk, () => `${safe(disk.path)} ${outcome}`)
}

async function untilDrained(
  { out, signal }: Session,
  client: Client,
  initial: DiskStatus
): Promise<DiskStatus> {
  for (let disk = initial; ;) {
    const { path, state, blocks, moving, problem } = disk
    if (state === 'drained') return disk
    const isInProgress = state === 'draining' || state === 'read-only'
    if (!isInProgress || (problem !== undefined && !moving)) {
      const code = state === 'draining' ? 'FULL' : problem === undefined ? 'BAD_REQUEST' : 'DISK_FAILED'
      throw new CairnError(code, `${path} is not drained: ${problem ?? 'the drain was cancelled'}`, {
        hint: 'cairn disk ls shows all disks'
      })
    }
    out.live.show(
      () => `draining ${bar(initial.blocks - blocks, initial.blocks)} ${plural(blocks, 'block')} left`
    )
    await wait(POLL_MS, undefined, { signal }).catch(() => signal.throwIfAborted())
    const all = (await client.admin.disks.list({ signal })).filter((one) => one.path === path)
    disk = all.find((one) => one.state !== 'drained') ?? all[0] ?? disk
  }
}
