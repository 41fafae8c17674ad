/**
 * Network-wide scrub: starts a scrub on every online node, polls until each is done, and sums the results.
 * Silent nodes are named. Private networks only, because in a public one anybody could keep all disks busy.
 */

import { randomBytes } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import { hasOneOwner, members, type PeerId, SCRUB_RUN_BYTES, type ScrubMessage } from '@cairn/core'
import type { CairnNode, MemberScrub, ScrubProgress } from '../api/node.ts'
import { asCairnError } from '../base/errors.ts'
import type { NetworkScrubs } from '../shell/reads.ts'
import type { Shell } from '../shell/shell.ts'

type ScrubNetworkDeps = Pick<Shell, 'id' | 'network' | 'core' | 'send' | 'usable' | 'nameOf' | 'log'>

/** Polling interval per node, ms. */
const POLL_MS = 500
/** A node that has not answered for this long counts as silent, ms. Longer than an event loop may stall. */
const SILENT_MS = 20_000
/** Minimum interval between scrubs that peers start here, ms. */
const START_INTERVAL_MS = 10_000
/** Finished runs that are remembered, because peers poll until they get the result. */
const RUNS_MAX = 8

type ScrubReply = Extract<ScrubMessage, { type: 'scrub-progress' }>
const NO_PROGRESS = { blocks: 0, bytes: 0, total: 0, damaged: 0, refetched: 0, besides: 0 }

export function createNetworkScrubs(
  shell: ScrubNetworkDeps,
  scrubLocally: CairnNode['scrub']
): NetworkScrubs {
  const served = new Map<string, ScrubReply>()
  const repliesByRun = new Map<string, Map<PeerId, ScrubReply & { atMs: number }>>()
  let lastStartMs = Number.NEGATIVE_INFINITY

  const send = (to: PeerId, message: ScrubMessage): void => shell.send(to, message)

  const begin = (run: string): ScrubReply => {
    const refused: ScrubReply = { type: 'scrub-progress', run, state: 'refused', ...NO_PROGRESS }
    if (!hasOneOwner(shell.network) || performance.now() - lastStartMs < START_INTERVAL_MS) return refused
    lastStartMs = performance.now()
    const record = (state: ScrubReply['state'], progress: Partial<ScrubProgress>): void => {
      served.set(run, { ...(served.get(run) ?? refused), state, ...progress })
    }
    record('running', {})
    scrubLocally({ onProgress: (progress) => record('running', progress) }).then(
      (result) => record('done', result),
      (error: unknown) => {
        record('refused', {})
        shell.log('warn', `a scrub requested by another node failed: ${asCairnError(error).message}`)
      }
    )
    for (const old of [...served.keys()].slice(0, -RUNS_MAX)) served.delete(old)
    return served.get(run) ?? refused
  }

  return {
    receive(from, message) {
      if (message.type === 'scrub-request') send(from, served.get(message.run) ?? begin(message.run))
      else repliesByRun.get(message.run)?.set(from, { ...message, atMs: performance.now() })
    },
    async run({ onProgress, signal }) {
      const run = randomBytes(SCRUB_RUN_BYTES).toString('hex')
      const replies = new Map<PeerId, ScrubReply & { atMs: number }>()
      repliesByRun.set(run, replies)
      const startMs = performance.now()
      const record = (state: ScrubReply['state'], progress: Partial<ScrubProgress>): void => {
        const before = replies.get(shell.id) ?? { type: 'scrub-progress', run, state, ...NO_PROGRESS }
        replies.set(shell.id, { ...before, state, ...progress, atMs: performance.now() })
      }
      record('running', {})
      const options = { onProgress: (progress: ScrubProgress) => record('running', progress) }
      const localScrub = scrubLocally(signal === undefined ? options : { ...options, signal }).then(
        (result) => record('done', result),
        () => record('refused', {})
      )
      try {
        const others = onlineOthers(shell)
        const isPending = (id: PeerId) => {
          const { state, atMs } = replies.get(id) ?? { state: 'running', atMs: startMs }
          return state === 'running' && performance.now() - atMs < SILENT_MS
        }
        while (others.some(isPending) || replies.get(shell.id)?.state === 'running') {
          for (const id of others.filter(isPending)) send(id, { type: 'scrub-request', run })
          onProgress?.(sumOf([...replies.values()]))
          await wait(POLL_MS, undefined, signal === undefined ? {} : { signal }).catch(() => undefined)
          signal?.throwIfAborted()
          shell.usable()
        }
        const all = [shell.id, ...others].map((id): MemberScrub => {
          const reply = replies.get(id)
          const state = reply === undefined || reply.state === 'running' ? 'silent' : reply.state
          const { blocks, bytes, damaged, refetched, besides } = reply ?? NO_PROGRESS
          return { peer: id, name: shell.nameOf(id), state, blocks, bytes, damaged, refetched, besides }
        })
        const { total: _, ...sum } = sumOf([...replies.values()])
        return { ...sum, members: all }
      } finally {
        repliesByRun.delete(run)
        await localScrub
      }
    }
  }
}

function onlineOthers({ core, id: self }: ScrubNetworkDeps): PeerId[] {
  const online = members(core.membership).filter(({ state }) => state === 'alive' || state === 'suspect')
  return online.flatMap(({ id }) => (id === self ? [] : [id]))
}

function sumOf(all: readonly ScrubProgress[]): ScrubProgress {
  const sum = { ...NO_PROGRESS }
  for (const one of all) {
    for (const name of Object.keys(sum) as (keyof ScrubProgress)[]) sum[name] += one[name]
  }
  return sum
}
