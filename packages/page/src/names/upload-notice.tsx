/** The line that says, before an upload, who will be able to read it. */
import { Lock, LockOpen } from 'lucide'
import { useLoaded } from '../controls/action.tsx'
import { Icon } from '../controls/icon.tsx'
import { client } from '../state/state.ts'
import { encryptsUploads } from '../state/unlock.ts'

/** Undefined until the node has answered. */
export const useEncryptsUploads = (): boolean | undefined => useLoaded(encryptsUploads, [client.value]).value

export function UploadNotice({ isEncrypted }: { isEncrypted: boolean | undefined }) {
  if (isEncrypted === undefined) return null
  return (
    <p class="upload-notice soft small">
      <Icon of={isEncrypted ? Lock : LockOpen} />
      {isEncrypted
        ? 'Uploads are encrypted in this browser. Only those with the recovery phrase can read them.'
        : 'Uploads here are not encrypted. Every node can read them, ' +
          'and so can anyone who reaches a file server of this network.'}
    </p>
  )
}
