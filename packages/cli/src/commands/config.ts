/** `cairn config init|show`: write a sample `cairn.toml`; show each effective setting and its source. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ifExists, readText } from '@cairn/blocks/node'
import { CairnError, omitUndefined } from '@cairn/core'
import type { Command } from 'commander'
import { parse } from 'smol-toml'
import { safe, size } from '../output/format.ts'
import { makeHome, readRunning } from '../session/home.ts'
import type { EgressLimits, FilesAddress } from '../session/parse.ts'
import { readServing } from '../session/serving.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { keyOf, SETTINGS_FILE, type Settings } from '../session/settings.ts'
import { BY_VARIABLE, SETTINGS, sampleSettings, variableOf } from '../session/settings-table.ts'

export function addConfig(root: Command, program: Program): void {
  const config = root.command('config').summary('manage settings: init, show').helpCommand(false)
  config.command('init').summary('write a commented cairn.toml with every setting').action(act(program, init))
  config
    .command('show')
    .summary('show each setting and its source')
    .description(
      'Show each setting and its source, such as a flag of the running node. Restart it to apply a change.'
    )
    .action(act(program, show))
}

async function init({ home, out }: Session): Promise<void> {
  const path = join(home, SETTINGS_FILE)
  await makeHome(home)
  try {
    await writeFile(path, sampleSettings(), { flag: 'wx', mode: 0o600 })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    throw new CairnError('FILE_EXISTS', `${path} already exists`, { hint: 'cairn config show' })
  }
  out.result({ path }, () => path)
}

type Source = 'the running node' | 'environment' | 'cairn.toml' | 'an earlier start' | 'default'

async function show({ home, out }: Session): Promise<void> {
  // The session has already validated this file.
  const written = parse((await ifExists(readText(join(home, SETTINGS_FILE)))) ?? '')
  const remembered = await rememberedSettings(home)
  const flags = await runningFlags(home)
  const rows = Object.entries(SETTINGS).map(([field, { without }]) => {
    const key = keyOf(field)
    const variable = BY_VARIABLE.test(key) ? variableOf(key) : undefined
    const sources: [Source, unknown][] = [
      ['the running node', flags[field as keyof Settings]],
      ['environment', variable === undefined ? undefined : process.env[variable]],
      ['cairn.toml', written[key]],
      ['an earlier start', remembered[field as keyof Settings]]
    ]
    // An existing network keeps its replication factor, whatever the settings say.
    if (field === 'replicas') sources.reverse()
    const [from, value] = sources.find(([, one]) => one !== undefined) ?? (['default', without] as const)
    return { key, value, from, variable: from === 'environment' ? variable : undefined }
  })
  await out.list(rows, ['KEY', 'VALUE', 'FROM'], ({ key, value, from, variable }) => {
    return [key, safe(textOf(key, value)), variable ?? from]
  })
}

function textOf(key: string, value: unknown): string {
  if (key === 'capacity' && typeof value === 'number') return size(value)
  if (key === 'files' && typeof value === 'object')
    return addressText({ host: '127.0.0.1', port: 7_490, ...value })
  if (key === 'links' && typeof value === 'object')
    return addressText({ host: '0.0.0.0', port: 7_491, ...value })
  if (Array.isArray(value)) return value.join(', ')
  return typeof value === 'object' ? egressText(value as EgressLimits) : String(value)
}

function addressText({ host, port }: Required<FilesAddress>): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`
}

/** Formats limits in the syntax of `--lend`. */
function egressText({ hourBytes, dayBytes, monthBytes }: EgressLimits): string {
  const limit = (bytes: number | undefined, period: string) =>
    bytes === undefined ? [] : `${size(bytes)}/${period}`
  return (
    [limit(hourBytes, 'hour'), limit(dayBytes, 'day'), limit(monthBytes, 'month')].flat().join(', ') || 'none'
  )
}

type SettingValues = { [Key in keyof Settings]?: unknown }

/** The flags of the running node that no file remembers, in the syntax of `cairn.toml`. */
async function runningFlags(home: string): Promise<SettingValues> {
  const { repairDelay, repairRate, ...others } = (await readRunning(home))?.flags ?? {}
  return {
    ...others,
    ...(repairDelay !== undefined && { repairDelay: exactDuration(repairDelay) }),
    ...(repairRate !== undefined && { repairRate: `${size(repairRate)}/s` })
  }
}

const UNIT_MS = { d: 86_400_000, h: 3_600_000, min: 60_000, s: 1_000 }

/** Uses the largest unit that needs no rounding: `90min`. */
function exactDuration(ms: number): string {
  const [unit, unitMs] = Object.entries(UNIT_MS).find(([, one]) => ms >= one && ms % one === 0) ?? ['ms', 1]
  return `${ms / unitMs}${unit}`
}

/** The part of `disks.json` that records settings. */
interface Layout {
  disks?: { path: string; capacity: number; role: string }[]
  indexes?: { path: string }
}

/** Settings that the node saved at an earlier start, so that a restart needs no arguments. */
async function rememberedSettings(home: string): Promise<SettingValues> {
  const [node, network, layout, rate] = await Promise.all(
    ['node.json', 'network.json', 'disks.json', 'upload-rate.json'].map((name) => recordIn(join(home, name)))
  )
  const saved = node as Settings & { seeds?: string[]; offersNoSpace?: boolean; maxOfflineMs?: number }
  const { listen, advertise, seeds, portMapping, lend, zone, name } = saved
  const capacity = saved.offersNoSpace === true ? 0 : saved.capacity
  const maxOffline = saved.maxOfflineMs === undefined ? undefined : exactDuration(saved.maxOfflineMs)
  const { replicas } = network as Settings
  const { disks, indexes } = layout as Layout
  const { bytesPerSecond = 0 } = rate as { bytesPerSecond?: number }
  const uploadRate = bytesPerSecond === 0 ? undefined : `${size(bytesPerSecond)}/s`
  const disk = disks
    ?.filter(({ role }) => role !== 'drained')
    .map(({ path, capacity }) => `${path}:${size(capacity)}`)
  return {
    ...((await readServing(home)) as Settings),
    ...omitUndefined({ disk, indexDir: indexes?.path, uploadRate, maxOffline }),
    ...omitUndefined({ listen, advertise, seed: seeds, portMapping, capacity, lend, zone, name, replicas })
  }
}

async function recordIn(path: string): Promise<object> {
  return JSON.parse((await ifExists(readFile(path, 'utf8'))) ?? '{}') as object
}
