/**
 * Network-wide pause of a bucket's commits (`core/src/buckets/pause.ts`) for another update of its ref. Every
 * node is asked, because any may commit. One that is slow goes on competing with the update.
 */
import { runTask, systemRuntime } from '@cairn/blocks'
import {
  bestRef,
  bool,
  type Decoded,
  distancesOf,
  facetsOf,
  type RefWant,
  refId,
  struct,
  text
} from '@cairn/core'
import { within } from '../base/within.ts'
import { background } from '../shell/background.ts'
import { NO_CONTENT, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { RefsState } from './ref-state.ts'

type CommitPausesDeps = Pick<Shell, 'claimer' | 'core' | 'rpcHandlers' | 'refs'>

/** Longest wait for the commits in flight, ms. The rest of the pause is left for the update. */
const DRAIN_MS_MAX = 2_000

const PAUSE = {
  subject: 'bucket pause',
  request: struct({ name: text(1_024), id: text(16), isOver: bool }),
  response: NO_CONTENT,
  workMs: DRAIN_MS_MAX
}

export interface NetworkPause {
  /** Starts or renews the pause, if the name is known to be a bucket. */
  renew(): Promise<void>
  end(): void
}

export function servePauses(shell: CommitPausesDeps): void {
  if (shell.claimer.shared) serveQuery(shell, PAUSE, (request) => apply(shell, request))
}

async function apply(
  { core, refs: { pauses } }: CommitPausesDeps,
  { name, id, isOver }: Decoded<typeof PAUSE.request>
) {
  if (isOver) pauses.resume(name, id)
  else await within(DRAIN_MS_MAX + distancesOf(core).slackMs(), runTask(pauses.pause(name, id)))
  return {}
}

export function pauseFor(state: RefsState, { owner, name }: RefWant): NetworkPause {
  const { shell } = state
  let id: string | undefined
  const send = (request: Decoded<typeof PAUSE.request>) =>
    Promise.all([apply(shell, request), queryNodes(shell, PAUSE, request)])
  return {
    async renew() {
      const known = bestRef(shell.core.refs, refId({ owner, name }, shell.crypto.sha256))
      if (owner !== shell.claimer.id || facetsOf(known?.metadata).bucket?.dedup === undefined) return
      id ??= systemRuntime.newId()
      await within(DRAIN_MS_MAX + 2 * distancesOf(shell.core).slackMs(), send({ name, id, isOver: false }))
    },
    end() {
      if (id !== undefined) background(state.shell, send({ name, id, isOver: true }))
      id = undefined
    }
  }
}
