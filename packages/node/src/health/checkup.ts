/** Measurements of this node's machine for `cairn doctor`: clock offsets, file descriptors and DNS names. */
import { readdirSync, readFileSync } from 'node:fs'
import type { Outlook } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import { errnoOf } from '../base/files.ts'
import { dnsNameOf } from '../channels/address.ts'
import { resolveNames } from '../channels/resolve.ts'
import type { QueryDeps } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { measureClocks } from './clock-skew.ts'

type Checkup = Pick<Outlook, 'clocks' | 'openFiles' | 'unresolved' | 'lacksMaxOffline'>

export async function checkup(shell: QueryDeps & Pick<Shell, 'sleep'>): Promise<Checkup> {
  const [clocks, unresolved] = await Promise.all([
    measureClocks(shell),
    unresolvedNames(shell.transport.addresses())
  ])
  const { core, sleep } = shell
  const maySleep = core.roster !== undefined && core.roster.nodes.size > 1
  const lacksMaxOffline = (maySleep && sleep.maxOfflineMs === 0 && sleep.isOftenOff()) || undefined
  return { clocks, unresolved, ...omitUndefined({ openFiles: countOpenFiles(), lacksMaxOffline }) }
}

/** Undefined on systems without /proc. Synchronous, because a hung disk may block the thread pool. */
function countOpenFiles(): Checkup['openFiles'] {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8')
    const limit = Number(/^Max open files +(\d+)/m.exec(limits)?.[1])
    return Number.isNaN(limit) ? undefined : { limit, used: readdirSync('/proc/self/fd').length }
  } catch (cause) {
    if (errnoOf(cause) === 'ENOENT' || errnoOf(cause) === 'EACCES') return undefined
    throw cause
  }
}

async function unresolvedNames(addresses: readonly string[]): Promise<string[]> {
  const failed = addresses.map(async (one) => ((await resolveNames([one])).length === 0 ? [one] : []))
  return (await Promise.all(failed)).flat().flatMap((address) => dnsNameOf(address) ?? [])
}
