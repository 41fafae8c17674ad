/**
 * Settings of the whole network. Each is a last-writer-wins register in a file of its own. Without the file
 * it has the value `unset`.
 */
import { join } from 'node:path'
import type { MinCopies } from '@cairn/core'
import { REPLICAS_MAX } from '@cairn/core'
import * as z from 'zod'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'

/** `changedMs`: when an operator set it, ms since 1970. It exceeds that of the value that it replaced. */
export type Dated<Value> = Value & { changedMs: number }

export interface NetworkSetting<Value> {
  value(): Dated<Value>
  /** Saves and adopts the value if it is later, or as late and ranks higher. Returns whether it did. */
  merge(value: Dated<Value>): Promise<boolean>
  /** Adopts the value that a new network starts with. Any change by an operator is later. */
  initialize(): Promise<unknown>
}

export interface CompressionSetting extends NetworkSetting<{ on: boolean }> {
  isOn(): boolean
}
export type MinCopiesSetting = NetworkSetting<{ copies: MinCopies }>

interface Definition<Value> {
  /** Its key in `cairn network set`, and the name of its file. */
  name: string
  schema: z.ZodType<Dated<Value>>
  unset: Value
  initial: Value
  /** Breaks ties between concurrent changes. */
  rank(value: Value): number
}

const VERSION = 1
const changedMs = z.int().min(0)
export const MIN_COPIES = z.union([z.literal('majority'), z.int().min(1).max(REPLICAS_MAX)])

export async function openCompressionSetting(home: string, notices: string[]): Promise<CompressionSetting> {
  const setting = await openSetting<{ on: boolean }>(home, notices, {
    name: 'compression',
    schema: z.object({ on: z.boolean(), changedMs }),
    unset: { on: false },
    initial: { on: true },
    rank: ({ on }) => Number(on)
  })
  return { ...setting, isOn: () => setting.value().on }
}

export function openMinCopiesSetting(home: string, notices: string[]): Promise<MinCopiesSetting> {
  return openSetting<{ copies: MinCopies }>(home, notices, {
    name: 'min-copies',
    schema: z.object({ copies: MIN_COPIES, changedMs }),
    unset: { copies: 'majority' },
    initial: { copies: 'majority' },
    rank: ({ copies }) => (copies === 'majority' ? REPLICAS_MAX + 1 : copies)
  })
}

async function openSetting<Value extends object>(
  home: string,
  notices: string[],
  { name, schema, unset, initial, rank }: Definition<Value>
): Promise<NetworkSetting<Value>> {
  const path = join(home, `${name}.json`)
  const content = await readIfExists(path)
  const saved = content && parse(schema, content)
  if (content !== undefined && saved === undefined)
    notices.push(
      `${path} is damaged; unless another node restores it, run cairn network set ${name} VALUE again`
    )
  let current = saved ?? { ...unset, changedMs: 0 }
  const serial = serialQueue()
  const merge = (value: Dated<Value>) =>
    serial(async () => {
      if ((value.changedMs - current.changedMs || rank(value) - rank(current)) <= 0) return false
      await writeAtomically(path, `${JSON.stringify({ version: VERSION, ...value }, undefined, 2)}\n`)
      current = value
      return true
    })
  return { value: () => current, merge, initialize: () => merge({ ...initial, changedMs: 1 }) }
}

function parse<Value>(schema: z.ZodType<Value>, content: Buffer): Value | undefined {
  try {
    const file = JSON.parse(content.toString())
    return file.version === VERSION ? schema.parse(file) : undefined
  } catch {
    return undefined // the caller reports it
  }
}
