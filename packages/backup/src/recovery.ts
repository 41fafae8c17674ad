/** The tasks that take names back to a state: `cairn recover` and `ref recover`. */
import { type BackupHost, contextOf } from './api/context.ts'
import { type RecoveryOptions, recoverName } from './recovery/recover-name.ts'
import { type NetworkRecovery, recoverNames } from './recovery/recover-names.ts'

export function createRecovery(host: BackupHost) {
  const context = contextOf(host)
  return {
    recoverAll: (options: NetworkRecovery) => recoverNames(context, options),
    recover: (name: string, options: RecoveryOptions) => recoverName(context, name, options)
  }
}
