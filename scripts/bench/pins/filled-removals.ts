/**
 * The removed pins that are filled offline. Their puts are in the gone set and their due times have passed,
 * so their records are void, and every node deletes its own.
 */
import { hash } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type Dot,
  dotText,
  encode,
  encodeField,
  fieldKey,
  goneSetCodec,
  goneSetOf,
  type KnownRef,
  RUN_BYTES,
  RUN_PUTS_MAX
} from '@cairn/core'
import type { Base } from './base.ts'
import { homeOf, NODES } from './cluster.ts'
import type { FilledRefs } from './fill.ts'

const BASE32 = 'abcdefghijklmnopqrstuvwxyz234567'
/** The digits at the end of a name that differ between pins. */
const NAME_DIGITS = 8
/** Of the files in `refs/gone` (docs/internals/on-disk-format.md). */
const GONE_VERSION = 1
const CHECKSUM_BYTES = 8

/** The dots of a node that made all puts without a restart. */
function dotsOfPuts(count: number): Dot[] {
  const runs = Array.from({ length: Math.ceil(count / RUN_PUTS_MAX) }, (_, run) =>
    hash('sha256', `${run}`).slice(0, 2 * RUN_BYTES)
  )
  return Array.from({ length: count }, (_, index) => ({
    run: runs[Math.floor(index / RUN_PUTS_MAX)] as string,
    counter: index % RUN_PUTS_MAX
  }))
}

/** @param template the removal of a real pin */
export function filledRemovals(template: KnownRef, count: number): FilledRefs {
  const { name, metadata } = template.record
  const dots = dotsOfPuts(count)
  const putsAt = metadata.findIndex(({ key }) => key === fieldKey('puts'))
  const firstDueMs = Date.now() - count
  return {
    count,
    template,
    nameOf(index) {
      const digits = [...index.toString(32).padStart(NAME_DIGITS, '0')]
      return name.slice(0, -NAME_DIGITS) + digits.map((digit) => BASE32[Number.parseInt(digit, 32)]).join('')
    },
    fieldsOf(index) {
      const value = encodeField('puts', [{ sequence: 1, id: dotText(dots[index] as Dot) }])
      return { metadata: metadata.with(putsAt, { key: fieldKey('puts'), value }) }
    },
    // As in real use, the order of the due times is unrelated to that of the ids.
    dueMsOf: (index) => firstDueMs + index
  }
}

/** Gives every node the gone set of `filledRemovals`. The nodes must have dropped no pin. */
export async function fillGoneSets({ directory }: Base, count: number): Promise<void> {
  const parts = Map.groupBy(goneSetOf(dotsOfPuts(count)), ([run]) => run.slice(0, 2))
  for (const node of NODES) {
    const folder = join(homeOf(directory, node), 'refs', 'gone')
    await mkdir(folder)
    for (const [name, runs] of parts) {
      const bytes = encode(goneSetCodec, new Map(runs), Uint8Array.of(GONE_VERSION))
      const checksum = hash('sha256', bytes, 'buffer').subarray(0, CHECKSUM_BYTES)
      await writeFile(join(folder, name), Buffer.concat([checksum, bytes]))
    }
  }
}
