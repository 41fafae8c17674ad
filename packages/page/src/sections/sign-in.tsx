/** Sign-in form and sign-out button. */
import { LogIn, LogOut } from 'lucide'
import { onSubmit, useAction } from '../controls/action.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import { ActionButton } from '../controls/menu.tsx'
import { signIn, signOut } from '../state/session.ts'
import { rights, token } from '../state/state.ts'

export function SignIn() {
  if (token.value !== undefined)
    return <ActionButton action={{ label: 'Sign out', icon: LogOut, run: signOut }} />
  const run = () =>
    openDialog(
      <Dialog title="Sign in" action="Sign in" submit={(field) => signIn(field('token'))}>
        <TokenField />
      </Dialog>
    )
  return <ActionButton action={{ label: 'Sign in', icon: LogIn, run }} />
}

/** Replaces the UI until the browser has a token that may read. */
export function SignInPage() {
  const { run, isBusy, status } = useAction()
  return (
    <form class="card gate" onSubmit={onSubmit((field) => run(() => signIn(field('token'))))}>
      <img src="/page/icon.svg" width={40} height={40} alt="" />
      <h1>Sign in to Cairn</h1>
      {rights.value.may.length > 0 && (
        <p role="alert">
          The web UI needs a token that may <code>read</code> or <code>put</code>. This one may only{' '}
          {rights.value.may.join(', ')}.
        </p>
      )}
      <TokenField />
      {status}
      <button type="submit" class="primary" disabled={isBusy}>
        Sign in
      </button>
    </form>
  )
}

function TokenField() {
  return (
    <>
      {/* lets password managers identify the entry */}
      <input name="username" autocomplete="username" value="cairn" readOnly hidden />
      <label>
        Token
        <input name="token" type="password" autocomplete="current-password" required spellcheck={false} />
      </label>
      <p class="soft small">
        Paste a token, such as the file <code>token</code> in the node's data directory, usually{' '}
        <code>~/.cairn/token</code>. If this computer has Cairn in its applications menu, opening it there
        signs you in.
      </p>
    </>
  )
}
