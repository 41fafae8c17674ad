/** Sign-in form and sign-out button. */
import { LogIn, LogOut } from 'lucide'
import { onSubmit, useAction } from '../controls/action.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import { ActionButton } from '../controls/menu.tsx'
import { signIn, signOut } from '../state/session.ts'
import { rights } from '../state/state.ts'
import { runTask } from '../state/tasks.ts'

export function SignIn() {
  const leave = () => runTask('Revoking the sign-in', () => signOut().then(() => undefined))
  if (rights.value.may.length > 0)
    return <ActionButton action={{ label: 'Sign out', icon: LogOut, run: leave }} />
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
        Run <code>cairn open</code> on the node to sign in, or copy the file <code>token</code> in its data
        directory, usually <code>~/.cairn/token</code>.
      </p>
    </>
  )
}
