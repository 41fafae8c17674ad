/** Modal dialogs. They stack, so that one can ask for a confirmation. The browser manages the focus. */
import { signal } from '@preact/signals'
import { X } from 'lucide'
import { type ComponentChildren, createContext } from 'preact'
import { useContext, useId, useLayoutEffect, useRef } from 'preact/hooks'
import { lockCount } from '../state/state.ts'
import { type Confirm, dismissDone, type Report, runTask } from '../state/tasks.ts'
import { printable } from '../text/printable.ts'
import { type Fields, onSubmit, useAction } from './action.tsx'
import { IconButton } from './menu.tsx'

const stack = signal<readonly { id: number; view: ComponentChildren; remove(): void }[]>([])
const Remove = createContext(() => {})

/** For a part of a dialog that ends it. */
export const useClose = (): (() => void) => useContext(Remove)

let nextId = 0

/** Shows a view that renders a `Dialog`. Resolves when it has closed. */
export function openDialog(view: ComponentChildren): Promise<void> {
  const id = nextId++
  dismissDone()
  return new Promise((resolve) => {
    const remove = (): void => {
      stack.value = stack.value.filter((one) => one.id !== id)
      resolve()
    }
    stack.value = [...stack.value, { id, view, remove }]
  })
}

function removeAll(): void {
  for (const { remove } of stack.peek()) remove()
}

addEventListener('hashchange', removeAll)
lockCount.subscribe(removeAll)

export function Dialogs() {
  return (
    <>
      {stack.value.map(({ id, view, remove }) => (
        <Remove.Provider key={id} value={remove}>
          {view}
        </Remove.Provider>
      ))}
    </>
  )
}

interface DialogProps {
  title: string
  children: ComponentChildren
  isWide?: boolean
  /** The label of the button that submits. Without it, the dialog only shows something. */
  action?: string
  isDanger?: boolean
  isDisabled?: boolean
  /** The dialog closes when this resolves, unless with `stay`. It shows an error and stays open. */
  submit?(field: Fields, report: Report): unknown
}

export function Dialog({ title, children, isWide, action, isDanger, isDisabled, submit }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [heading, remove] = [useId(), useContext(Remove)]
  const { run, isBusy, status } = useAction()
  const close = (): void => dialog.current?.close()
  useLayoutEffect(() => dialog.current?.showModal(), [])
  const send = onSubmit((field) =>
    run(async (report) => {
      try {
        if ((await submit?.(field, report)) !== 'stay') close()
      } catch (error) {
        if (dialog.current?.open) throw error
        await runTask(title.replace(/\?$/, ''), () => Promise.reject(error)) // the user has not waited
      }
    })
  )
  return (
    <dialog ref={dialog} class={isWide ? 'wide' : ''} aria-labelledby={heading} onClose={remove}>
      <h2 id={heading}>{printable(title)}</h2>
      {action === undefined ? (
        <div class="stack">{children}</div>
      ) : (
        <form class="stack" onSubmit={send}>
          {children}
          {status}
          <div class="buttons end">
            <button type="button" onClick={close}>
              Cancel
            </button>
            <button type="submit" class={isDanger ? 'danger' : 'primary'} disabled={isBusy || isDisabled}>
              {action}
            </button>
          </div>
        </form>
      )}
      <IconButton class="close" label="Close" icon={X} onClick={close} />
    </dialog>
  )
}

export const confirmed: Confirm = async ({ title, text, action }) => {
  let isConfirmed = false
  const accept = (): void => {
    isConfirmed = true
  }
  const isDanger = /^(Delete|Expel|Overwrite|Purge|Remove|Replace|Revoke)/.test(action)
  await openDialog(
    <Dialog title={title} action={action} isDanger={isDanger} submit={accept}>
      <p>{printable(text)}</p>
    </Dialog>
  )
  return isConfirmed
}

interface NameProps {
  title: string
  action: string
  value?: string
  hint?: string
  submit(name: string, report: Report): Promise<unknown>
}

/** Asks for a name. Of a file's present name, the part before the extension is selected. */
export function NameDialog({ title, action, value = '', hint, submit }: NameProps) {
  const stem = value.lastIndexOf('.') > 0 ? value.lastIndexOf('.') : value.length
  return (
    <Dialog title={title} action={action} submit={(field, report) => submit(field('name'), report)}>
      <label>
        Name
        <input
          name="name"
          required
          autocomplete="off"
          defaultValue={value}
          onFocus={({ currentTarget: input }) => input.value === value && input.setSelectionRange(0, stem)}
        />
      </label>
      {hint !== undefined && <p class="soft small">{hint}</p>}
    </Dialog>
  )
}
