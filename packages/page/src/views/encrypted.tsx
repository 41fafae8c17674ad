/**
 * Encrypted content, decrypted in the browser. The key is derived from the recovery phrase, is never sent or
 * stored, and is dropped on reload or sign-out.
 */
import { secretOf } from '@cairn/client'
import { useEffect, useState } from 'preact/hooks'
import { type Opened, openFiles } from '../state/shared.ts'
import { encryptionKey } from '../state/state.ts'
import { decryptingClient, loadDecryptedNames } from '../state/unlock.ts'
import { FileList } from './shared.tsx'

export function Encrypted({ root, title }: { root: string; title: string }) {
  const [opened, setOpened] = useState<Opened>()
  const [error, setError] = useState('')
  const { value: key } = encryptionKey
  useEffect(() => {
    setOpened(undefined)
    if (key === undefined) return
    const onError = (cause: Error): void => setError(cause.message)
    openFiles(decryptingClient(key), root, title).then(setOpened, onError)
    loadDecryptedNames().catch(onError)
  }, [key, root, title])
  const unlock = (event: SubmitEvent): void => {
    event.preventDefault()
    setError('')
    try {
      encryptionKey.value = secretOf(
        String(new FormData(event.currentTarget as HTMLFormElement).get('phrase'))
      )
    } catch (cause) {
      setError((cause as Error).message)
    }
  }
  if (opened !== undefined) return <FileList opened={opened} />
  return (
    <form onSubmit={unlock}>
      <label>
        This is encrypted. Enter the recovery phrase to open it in this browser.
        <input name="phrase" type="password" autocomplete="off" required />
      </label>
      {!isSecureContext && (
        <p class="warn small">
          The phrase is not sent anywhere, but this page came over plain HTTP. Use it only on a trusted
          network.
        </p>
      )}
      {error !== '' && (
        <p class="bad" role="alert">
          {error}
        </p>
      )}
      <button type="submit">Unlock</button>
    </form>
  )
}
