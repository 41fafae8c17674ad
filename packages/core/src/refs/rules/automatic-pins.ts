/**
 * Automatic pins: backup states, replaced versions and the losing sides of forks. Cairn creates them and ends
 * them, so a request to pin their content must create a separate pin.
 */
import { BACKUP_STATE_LABEL } from './claim-groups.ts'
import { parseForkLabel } from './fork-retention.ts'
import { isReplacedVersion } from './replaced-versions.ts'

/** @param pin with its label decrypted */
export function isAutomaticPin(pin: { name?: string | undefined; lifetimeMs: number }): boolean {
  const { name = '' } = pin
  return BACKUP_STATE_LABEL.test(name) || isReplacedVersion(pin) || parseForkLabel(name) !== undefined
}
