/** A list of records with a title, details and buttons, as in the dialogs of versions and deleted items. */
import type { ComponentChildren } from 'preact'
import { printable } from '../text/printable.ts'
import { type Action, ActionButton, available } from './menu.tsx'

interface RecordProps {
  icon: ComponentChildren
  title: string
  /** The title is an id, which is set narrow enough for one line of a phone. */
  isId?: boolean
  href?: string
  details: readonly (string | false | undefined)[]
  badge?: string | false
  actions: readonly (Action | false | undefined)[]
  isBusy?: boolean
}

export function RecordRow({ icon, title, isId, href, details, badge, actions, isBusy }: RecordProps) {
  return (
    <li class="entry">
      {icon}
      <div>
        {href === undefined ? (
          <span class={isId ? 'id' : ''}>{printable(title)}</span>
        ) : (
          <a href={href}>{printable(title)}</a>
        )}
        {badge && <span class="badge">{badge}</span>}
        <small>{printable(details.filter(Boolean).join(' · '))}</small>
      </div>
      <fieldset class="buttons" disabled={isBusy} aria-label={title}>
        {available(...actions).map((action) => (
          <ActionButton key={action.label} action={action} />
        ))}
      </fieldset>
    </li>
  )
}
