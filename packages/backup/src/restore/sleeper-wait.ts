/**
 * The pauses of `cairn restore --wait`. While data is asleep, it requests one block for each group of
 * holders, and a new round begins only when an answer changes. Other failures get a few retries, because a
 * machine that is just starting or stopping is neither asleep nor able to answer.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { type GetBlock, parseCid } from '@cairn/blocks'
import { CairnError, type SleepingBlock, safe, sleepingBlockOf } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { groupOf, machinesFor, machinesText, type Sleepers } from './sleepers.ts'
import { entriesText } from './unreadable-parts.ts'

/** Interval between probes, ms. Short beside the time that a laptop stays on. */
const PROBE_MS = 15_000
/** Blocks per probe. Five machines form ten groups of three; further groups take turns. */
const PROBED_MAX = 16
/** The pauses before the retries, ms. Together they exceed the time to detect that a machine is off. */
const RETRY_DELAYS_MS = [15_000, 30_000, 60_000]

export interface SleeperWait {
  /**
   * Resolves with true when another round may succeed, and with false if there is nothing to wait for.
   * @param entries the number of missing entries, if it is known
   */
  round(errors: readonly CairnError[], entries?: number): Promise<boolean>
  /** Repeats a task until it succeeds, or its failure is not worth waiting for. */
  until<T>(task: () => Promise<T>): Promise<T>
}

/** @param getStored reads a block as it is stored */
export function sleeperWait(
  { reporter, signal }: Context,
  sleepers: Sleepers,
  getStored: GetBlock
): SleeperWait {
  let retries = 0
  let announced = ''
  const announce = (blocks: readonly SleepingBlock[], entries: number | undefined): void => {
    const machines = machinesFor(blocks)
    const missing = entries === undefined ? '' : ` Still missing: ${entriesText(entries)}.`
    const text = `Waiting for ${safe(machinesText(machines))}.${missing}`
    if (text === announced) return
    announced = text
    reporter.emit({ type: 'waiting', entries, machines })
    reporter.info(text)
  }
  const round: SleeperWait['round'] = async (errors, entries) => {
    const others = errors.filter((error) => !sleepers.add(error))
    const blocks = sleepers.blocks()
    if (blocks.length > 0) announce(blocks, entries)
    const delayMs = others.length > 0 ? RETRY_DELAYS_MS[retries] : undefined
    if (delayMs !== undefined) {
      if (retries++ === 0) reporter.info(`Retrying: ${safe(`${others[0]?.message}`)}`)
      await pause(delayMs, signal)
    } else if (blocks.length > 0) {
      await untilChange(blocks, getStored, signal)
      retries = 0
    } else return false
    sleepers.clear()
    return true
  }
  return {
    round,
    async until(task) {
      for (;;) {
        try {
          const result = await task()
          retries = 0
          return result
        } catch (error) {
          if (signal.aborted || !mayPass(error) || !(await round([error]))) throw error
        }
      }
    }
  }
}

/** The failures that a machine causes by starting or stopping, this one's node included. */
function mayPass(error: unknown): error is CairnError {
  return CairnError.is(error) && ['NO_PROVIDER', 'TIMEOUT', 'UNREACHABLE'].includes(error.code)
}

/** Rejects with the signal's own reason, which tells `--timeout` from Ctrl-C. */
async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await sleep(ms, undefined, { signal }).finally(() => signal.throwIfAborted())
}

async function untilChange(
  blocks: readonly SleepingBlock[],
  getStored: GetBlock,
  signal: AbortSignal
): Promise<void> {
  const hasChanged = async (block: SleepingBlock): Promise<boolean> => {
    if (block.cid === undefined) return true
    // The next round reads the block again, and reports any other error.
    const now = await getStored(parseCid(block.cid)).then(() => undefined, sleepingBlockOf)
    return now === undefined || groupOf(now) !== groupOf(block)
  }
  for (let at = 0; ; at = at + PROBED_MAX < blocks.length ? at + PROBED_MAX : 0) {
    await pause(PROBE_MS, signal)
    if ((await Promise.all(blocks.slice(at, at + PROBED_MAX).map(hasChanged))).includes(true)) return
  }
}
