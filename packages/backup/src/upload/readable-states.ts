/** Warning for a name that has just become encrypted: its earlier states stay readable until removed. */
import type { Client, Ref } from '@cairn/client'
import { isUnreadable, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { retainedStates } from '../migrations/exposed-keys.ts'

/** The most states that the warning lists. */
const LISTED_MAX = 10

export async function warnOfReadableStates(
  { reporter, signal }: Context,
  client: Client,
  ref: Ref
): Promise<void> {
  const states = new Map(retainedStates(ref).map(({ name, root }) => [name, root]))
  for await (const { name = '', root } of client.pins.list({ versionsOf: ref.name, signal }))
    states.set(name, root)
  const readable: string[] = []
  for (const [title, root] of states) {
    try {
      if (!(await client.content.isEncrypted(root, { signal }))) readable.push(safe(title))
    } catch (error) {
      // The put has succeeded. A higher --keep may include a state that is already collected.
      if (!isUnreadable(error)) throw error
      reporter.warn(
        `cannot tell whether the earlier state ${safe(title)} is encrypted: no online node has it`
      )
    }
  }
  if (readable.length === 0) return
  const more = readable.length > LISTED_MAX ? [`and ${readable.length - LISTED_MAX} more (cairn ls)`] : []
  reporter.warn(
    [
      `${safe(ref.name)} is now encrypted, but every node can still read these earlier states:`,
      ...readable.slice(0, LISTED_MAX),
      ...more,
      'Remove those that cairn ls lists with cairn rm STATE --permanent; ' +
        'the others expire with later updates.'
    ].join('\n  ')
  )
}
