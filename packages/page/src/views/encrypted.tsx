/**
 * Encrypted content, decrypted in the browser. The key is derived from the recovery phrase, is never sent or
 * stored, and is dropped on reload or sign-out.
 */
import { secretOf } from '@cairn/client'
import { useState } from 'preact/hooks'
import { openFiles } from '../state/shared.ts'
import { encryptionKey } from '../state/state.ts'
import { decryptingClient, loadDecryptedNames } from '../state/unlock.ts'
import { onSubmit, useAction, useLoaded } from './action.tsx'
import { FileList } from './shared.tsx'

export function Encrypted({ root, title }: { root: string; title: string }) {
  const [prefix, setPrefix] = useState('')
  const { value: key } = encryptionKey
  const { value: opened, failure } = useLoaded(
    async (signal) => key && (await openFiles(decryptingClient(key), root, title, { prefix, signal })),
    [key, root, title, prefix]
  )
  if (opened === undefined) {
    return (
      <>
        {failure}
        <Unlock text="This is encrypted. Enter the recovery phrase to open it in this browser." />
      </>
    )
  }
  return (
    <>
      <input
        type="search"
        aria-label="Search by the start of the path"
        placeholder="Search by the start of the path"
        onInput={({ currentTarget }) => setPrefix(currentTarget.value)}
      />
      <FileList folder={opened} />
    </>
  )
}

export function Unlock({ text }: { text: string }) {
  const { run, status } = useAction()
  const unlock = onSubmit((field) =>
    run(async () => {
      encryptionKey.value = secretOf(field('phrase'))
      await loadDecryptedNames()
    })
  )
  return (
    <form class="fields" onSubmit={unlock}>
      <label>
        {text}
        <input name="phrase" type="password" autocomplete="off" required />
      </label>
      <button type="submit">Unlock</button>
      {!isSecureContext && (
        <p class="warn small">
          The phrase is not sent anywhere, but this page came over plain HTTP. Use it only on a trusted
          network.
        </p>
      )}
      {status}
    </form>
  )
}
