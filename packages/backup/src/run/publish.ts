/** The late update of a name, after a run without a quorum has saved its state. */
import { labelOfTitle } from '@cairn/blocks'
import { putFacts } from '@cairn/client/internal'
import { safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { undefinedOn } from '../api/errors.ts'
import { isInFuture } from '../policy/retention.ts'
import { readRecord, removeRecord } from '../policy/schedules.ts'
import { isForeignPlainName, nameTakenError } from '../states/plain-name.ts'
import { withBackupRecord } from '../states/record.ts'
import { latestState, statesOf } from '../states/states.ts'

/** Points a name to its pending state, unless a later backup or put has superseded that. */
export async function publish(context: Context, name: string): Promise<void> {
  const { home, signal } = context
  const pending = await readRecord(home, 'pending', name)
  if (pending === undefined) return
  const client = await context.client()
  const latest = latestState(await statesOf(client, name, signal), Date.now())
  const ref = await client.refs.get(name, { latest: true, signal }).catch(undefinedOn('NOT_FOUND'))
  const putMs = (ref && putFacts(ref)?.putMs) ?? 0
  const isLatest = latest !== undefined && labelOfTitle(latest.name) === pending.title
  const isDue = isLatest && (putMs <= pending.savedMs || isInFuture(putMs, Date.now()))
  const isHidden = isDue && latest.hiddenAs !== undefined
  if (isHidden && (await isForeignPlainName(context, { ref, paths: pending.run?.sources }))) {
    context.reporter.warn(
      `the name was not updated to ${safe(pending.title)}: ${nameTakenError(name).message}`
    )
  } else if (isDue) {
    const { root, replicas } = latest
    const { run } = pending
    const encrypt = await client.content.isEncrypted(root, { signal })
    const previous = ref?.root && ref.metadata
    const secret = await context.secret()
    const metadata = run && (await withBackupRecord(previous ?? {}, { previous, root, encrypt, secret, run }))
    const options = { keep: 0, hide: encrypt, replicas, ifSequence: ref?.sequence ?? 0, signal }
    await client.refs.set(name, root, { ...options, ...(metadata && { metadata }) })
  }
  // A newer pending state may have been recorded meanwhile.
  const isSame = (await readRecord(home, 'pending', name))?.title === pending.title
  if (isSame) await removeRecord(home, 'pending', name)
}
