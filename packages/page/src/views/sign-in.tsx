/** Sign-in form and sign-out button. */
import { useRef, useState } from 'preact/hooks'
import { signIn, signOut } from '../state/session.ts'
import { connectionError, rights } from '../state/state.ts'

export function SignIn() {
  const dialog = useRef<HTMLDialogElement>(null)
  const isSignedIn = rights.value.may.length > 0
  if (isSignedIn) {
    return (
      <button type="button" class="quiet" onClick={signOut}>
        Sign out
      </button>
    )
  }
  return (
    <div>
      <button type="button" onClick={() => dialog.current?.showModal()}>
        Sign in
      </button>
      <dialog ref={dialog} aria-labelledby="sign-in">
        <h2 id="sign-in">Sign in</h2>
        <TokenForm onDone={() => dialog.current?.close()} />
      </dialog>
    </div>
  )
}

/** Replaces the UI when the node requires a token for reads. */
export function SignInPage() {
  return (
    <section class="panel gate">
      <h1>Sign in to see this node</h1>
      <TokenForm onDone={() => {}} />
      <p class="soft small">{connectionError.value?.text}</p>
    </section>
  )
}

function TokenForm({ onDone }: { onDone: () => void }) {
  const [error, setError] = useState('')
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    const form = event.currentTarget as HTMLFormElement
    try {
      await signIn(String(new FormData(form).get('token')).trim())
      form.reset()
      setError('')
      onDone()
    } catch (cause) {
      setError((cause as Error).message)
    }
  }
  return (
    <form onSubmit={submit}>
      {/* lets password managers identify the entry */}
      <input name="username" autocomplete="username" value="cairn" readOnly hidden />
      <label>
        Token
        <input name="token" type="password" autocomplete="current-password" required spellcheck={false} />
      </label>
      <p class="soft small">
        Run <code>cairn open</code> on the node to sign in, or copy the file <code>token</code> in its data
        directory, usually <code>~/.cairn/token</code>.
      </p>
      {error !== '' && (
        <p role="alert" class="bad">
          {error}
        </p>
      )}
      <button type="submit">Sign in</button>
    </form>
  )
}
