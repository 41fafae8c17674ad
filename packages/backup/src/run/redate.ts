/** Correction of the dates that a wrong clock gave to states. Retention is paused until then. */
import { CairnError, counted, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { isMisdated } from '../policy/retention.ts'
import { recordOf, withChangedSettings } from '../states/record.ts'
import { type BackupState, removeState, statesOf, titleAt } from '../states/states.ts'
import { minuteText } from './prune.ts'

export interface RedateHooks {
  /** Rejects to leave the states as they are. */
  confirm(consequence: string): Promise<void>
  onRedated(change: { title: string; previous: string; root: BackupState['root'] }): void
}

/** Gives each misdated state the time at which a node stored it, or else the present, and accepts a gap. */
export async function redate(
  context: Context,
  name: string,
  { confirm, onRedated }: RedateHooks
): Promise<void> {
  const { reporter, signal } = context
  const client = await context.client()
  const states = await statesOf(client, name, signal)
  if (states.length === 0) {
    throw new CairnError('NOT_FOUND', `there is no backup of ${name}`, { hint: 'cairn backup ls' })
  }
  const nowMs = Date.now()
  if (isMisdated(nowMs, nowMs)) {
    throw new CairnError('BAD_REQUEST', `this machine's clock shows ${minuteText(nowMs)}`, {
      hint: 'correct it first'
    })
  }
  const misdated = states.filter(({ atMs }) => isMisdated(atMs, nowMs))
  if (misdated.length === 0) reporter.info(`Every state of ${safe(name)} has a plausible date.`)
  const affected = counted(misdated.length, 'state')
  const cost = `${affected} will be redated, assuming it is ${minuteText(nowMs)} UTC.`
  if (misdated.length > 0) await confirm(cost)
  const titles = new Set(states.map((state) => state.name))
  for (const { name: previous, root, replicas, createdMs, hiddenAs } of misdated) {
    let atMs = isMisdated(createdMs, nowMs) ? nowMs : createdMs
    while (titles.has(titleAt(name, atMs))) atMs -= 1_000
    const title = titleAt(name, atMs)
    titles.add(title)
    await client.pins.add(root, { name: title, hide: hiddenAs !== undefined, replicas, signal })
    await removeState(client, { root, name: previous })
    onRedated({ title, previous, root })
  }
  await acceptGap(context, name)
}

async function acceptGap(context: Context, name: string): Promise<void> {
  const { reporter, signal } = context
  const { ref, settings } = await recordOf(context, name)
  if (ref?.root === undefined || settings.gapMs === undefined) return
  const client = await context.client()
  const { root, sequence: ifSequence } = ref
  const encrypt = await client.content.isEncrypted(root, { signal })
  const metadata = await withChangedSettings(context, ref, { root, encrypt, changes: { gapMs: undefined } })
  await client.refs.set(name, root, { metadata, hide: ref.hiddenAs !== undefined, ifSequence, signal })
  reporter.info('Retention resumes with the next backup.')
}
