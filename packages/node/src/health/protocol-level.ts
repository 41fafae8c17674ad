/** Storage and status of the protocol level, which core's `admission/level-agreement.ts` decides. */
import type { ProtocolStatus } from '@cairn/blocks'
import {
  isOnline,
  LEVEL_MAX,
  LEVEL_MIN,
  levelHeldBackBy,
  levelOfVersion,
  type Member,
  members,
  networkLevel,
  withoutFeatures
} from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import type { Shell } from '../shell/shell.ts'

type LevelDeps = Pick<Shell, 'core' | 'home' | 'network' | 'transport' | 'dispatch' | 'log'>

export async function persistLevel(shell: LevelDeps, { level }: { level: number }): Promise<void> {
  try {
    await shell.home.saveLevel(shell.network.id, level)
  } catch (error) {
    shell.log('warn', `could not save the protocol level: ${asCairnError(error).message}`)
    return shell.dispatch({ type: 'level-persisted', level, isDurable: false })
  }
  shell.dispatch({ type: 'level-persisted', level, isDurable: true })
  // An older node may have joined at the last moment. Its next handshake tells it why it is refused.
  for (const { id, version } of members(shell.core.membership))
    if (levelOfVersion(version) < level) shell.transport.disconnect(id)
}

/** Undefined unless nodes join by invite. */
export function protocolStatus({ core, nameOf }: Pick<Shell, 'core' | 'nameOf'>): ProtocolStatus | undefined {
  if (core.roster === undefined) return undefined
  const heldBackBy = levelHeldBackBy(core).map((id) => {
    return { id, name: nameOf(id), reason: reasonOf(core.membership.table.known.get(id)?.member) }
  })
  return { level: networkLevel(core), supported: LEVEL_MAX, heldBackBy }
}

function reasonOf(member: Member | undefined): string {
  if (member === undefined || !isOnline(member.state)) return 'offline: start it, or run cairn forget NODE'
  const [level, release] = [levelOfVersion(member.version), withoutFeatures(member.version)]
  if (level < LEVEL_MIN) return `runs ${release}, which this node refuses: stop it now, and upgrade it`
  return level < LEVEL_MAX ? `runs ${release}: upgrade it` : 'has not confirmed: run cairn status there'
}
