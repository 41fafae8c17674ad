/** `cairn ref resolve`: ends the forks of a name. The node pins their states before it proposes that. */
import type { Client, Pin, Ref } from '@cairn/client'
import { CairnError, fieldKey, parseForkLabel, resolvingForks } from '@cairn/core'
import { operand, safe } from '../output/format.ts'
import { refLine, untilText } from '../output/refs.ts'
import type { Session } from '../session/session.ts'

/** Attempts at the compare-and-swap, which the writers of a busy bucket can win. */
const ATTEMPTS_MAX = 5

export async function resolveForks({ out, signal, ...session }: Session, name: string): Promise<void> {
  const client = await session.client()
  const { resolved, forks } = await resolve(client, name, signal)
  const retained = await forkPinsOf(client, resolved, signal)
  const damaged = await client.refs.list({
    trusted: true,
    pins: true,
    metadataKey: fieldKey('damage'),
    signal
  })
  out.result({ ...resolved, retained }, () => refLine(resolved))
  for (const pin of retained) {
    out.info(retainedText(pin))
    if (damaged.some(({ root }) => pin.root.equals(root)))
      out.warn(`${safe(pin.name ?? '')} had already lost blocks; cairn get ${pin.root} restores the rest`)
  }
  const isRetained = (root: Ref['root']) => [resolved, ...retained].some((one) => one.root?.equals(root))
  for (const fork of forks) {
    const isSuperseded = forks.some(({ history }) => history.some(({ root }) => root?.equals(fork.root)))
    if (fork.root === undefined) out.info(`the other side had removed ${safe(name)}`)
    else if (!isRetained(fork.root) && !isSuperseded) out.warn(unretainedText(fork))
  }
}

async function resolve({ refs }: Client, name: string, signal: AbortSignal) {
  for (let attempts = 1; ; attempts++) {
    const {
      forks,
      metadata,
      root,
      sequence,
      hiddenAs = name
    } = await refs.get(name, { latest: true, signal })
    if (forks.length === 0) {
      throw new CairnError('BAD_REQUEST', `${name} has no fork`, { hint: 'cairn status lists forked names' })
    }
    const options = { metadata: resolvingForks(metadata, forks), ifSequence: sequence, settle: true, signal }
    try {
      const resolved = await (root === undefined
        ? refs.rm(hiddenAs, options)
        : refs.set(name, 'same', options))
      return { resolved, forks }
    } catch (error) {
      if (!CairnError.is(error, 'REF_STALE') || attempts >= ATTEMPTS_MAX) throw error
    }
  }
}

/** A client without the encryption key sees both the name and the labels in their encrypted form. */
async function forkPinsOf({ pins }: Client, { name }: Ref, signal: AbortSignal): Promise<Pin[]> {
  return (await pins.list({ versionsOf: name, signal })).filter(
    (pin) => parseForkLabel(pin.name)?.name === name
  )
}

function retainedText(pin: Pin): string {
  const { root, name: label = '' } = pin
  const until = pin.lifetimeMs === 0 ? '' : ` until ${untilText(pin)}`
  return [
    `the other side is kept${until} as ${safe(label)}`,
    `  To read it: cairn get ${root} -o ${parseForkLabel(label)?.suffix.slice(1)}`,
    `  To free the space: cairn rm ${operand(label)} --permanent`
  ].join('\n')
}

function unretainedText({ sequence }: Ref): string {
  return `the fork at sequence ${sequence} is not retained, because its top block is lost`
}
