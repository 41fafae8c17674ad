/**
 * Worker process of `cairn testnet`: runs several full nodes, each with its own store and connections. It
 * reads start and stop commands as JSON lines from stdin, reports on stdout, and exits when stdin closes.
 */
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as wait } from 'node:timers/promises'
import { CairnError } from '@cairn/core'
import type { CairnNode, NodeOptions } from '@cairn/node'
import { jsonLine } from './json-line.ts'

export type WorkerCommand = { start: number; options: NodeOptions } | { stop: number } | { tell: 'cost' }
export type WorkerEvent = { up: number } | { down: number } | { failed: number; why: string } | { cost: Cost }

/** Resources used so far: CPU seconds and resident bytes. */
export interface Cost {
  cpuS: number
  bytes: number
}

export function ownCost(): Cost {
  const { user, system } = process.cpuUsage()
  return { cpuS: (user + system) / 1e6, bytes: process.memoryUsage.rss() }
}

/** Event loop lag above which the process counts as overloaded, ms. */
const LAG_MAX_MS = 100
/** The longest that a start waits for the overload to end, ms. */
const IDLE_WAIT_MS = 60_000

/**
 * Waits until the event loop is responsive. A handshake takes about ten round trips, so under heavy lag dials
 * time out and their retries add more load.
 */
async function untilResponsive(): Promise<void> {
  const untilMs = performance.now() + IDLE_WAIT_MS
  for (let lagMs = LAG_MAX_MS; lagMs >= LAG_MAX_MS && performance.now() < untilMs;) {
    const sinceMs = performance.now()
    await wait(LAG_MAX_MS)
    lagMs = performance.now() - sinceMs - LAG_MAX_MS
  }
}

export async function runWorker(
  { stdin, stdout }: { stdin: NodeJS.ReadableStream; stdout: NodeJS.WritableStream },
  signal: AbortSignal
): Promise<void> {
  const { createNode } = await import('@cairn/node')
  const nodes = new Map<number, CairnNode>()
  const report = (news: WorkerEvent): void => void stdout.write(jsonLine(news))
  const execute = async (command: Exclude<WorkerCommand, { tell: 'cost' }>): Promise<void> => {
    const k = 'start' in command ? command.start : command.stop
    try {
      if ('start' in command) {
        nodes.set(k, await createNode(command.options))
        report({ up: k })
      } else {
        const node = nodes.get(k)
        nodes.delete(k)
        await node?.stop()
        report({ down: k })
      }
    } catch (error) {
      if (!CairnError.is(error)) throw error
      report({ failed: k, why: error.message })
    }
  }
  const lines = createInterface({ input: stdin, signal })
  const closed = once(lines, 'close')
  let isClosed = false
  let last = Promise.resolve()
  lines.on('line', (line) => {
    const command = JSON.parse(line) as WorkerCommand
    if ('tell' in command) return report({ cost: ownCost() })
    // Run commands serially: starts are CPU-bound and share one thread.
    last = last.then(async () => {
      if ('start' in command && !isClosed) await untilResponsive()
      if (!isClosed) await execute(command)
    })
  })
  await closed
  isClosed = true // nodes that are just starting end with the process
  await Promise.all([...nodes.values()].map((node) => node.stop()))
}
