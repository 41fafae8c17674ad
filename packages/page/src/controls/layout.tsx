/** Parts that all pages share: the heading with its actions, empty states, drop zones and notifications. */
import { ChevronRight, CircleAlert, CircleCheck, type IconNode, LoaderCircle, X } from 'lucide'
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { dismiss, tasks } from '../state/tasks.ts'
import { printable } from '../text/printable.ts'
import { Dialogs } from './dialog.tsx'
import { Icon } from './icon.tsx'
import { type Action, ActionButton, IconButton, Menu, MenuButton } from './menu.tsx'

export interface Crumb {
  label: string
  href: string
}

interface HeadingProps {
  title: string
  parents?: readonly Crumb[]
  badge?: ComponentChildren
  primary?: Action | false | undefined
  menu?: readonly Action[]
}

export function Heading({ title, parents = [], badge, primary, menu = [] }: HeadingProps) {
  useEffect(() => {
    document.title = `${printable(title)} · Cairn`
  }, [title])
  return (
    <div class="heading">
      <div class="crumbs">
        {parents.length > 0 && (
          <nav aria-label="Breadcrumb">
            {parents.map(({ label, href }) => (
              <a key={href} href={href}>
                <span>{printable(label)}</span>
                <Icon of={ChevronRight} />
              </a>
            ))}
          </nav>
        )}
        <h1>{printable(title)}</h1>
        {badge}
      </div>
      {primary && <ActionButton action={primary} class="primary" />}
      <MenuButton label="More actions" actions={menu} />
    </div>
  )
}

export function Empty({
  icon,
  title,
  children
}: {
  icon: IconNode
  title: string
  children?: ComponentChildren
}) {
  return (
    <div class="empty">
      <Icon of={icon} />
      <strong>{title}</strong>
      {children && <p class="soft">{children}</p>}
    </div>
  )
}

export function Loading({ text = 'Loading…' }: { text?: string }) {
  return (
    <p class="empty soft late" aria-busy="true">
      {text}
    </p>
  )
}

/** Accepts files that are dropped anywhere in the window, while it is rendered. */
export function DropZone({ label, onDrop }: { label: string; onDrop(data: DataTransfer): unknown }) {
  const [isOver, setOver] = useState(false)
  useEffect(() => {
    const controller = new AbortController()
    const onDrag = (event: DragEvent): void => {
      if (!event.dataTransfer?.types.includes('Files')) return
      event.preventDefault()
      setOver(event.type === 'dragover' || (event.type === 'dragleave' && event.relatedTarget !== null))
      if (event.type === 'drop') onDrop(event.dataTransfer)
    }
    for (const type of ['dragover', 'dragleave', 'drop'] as const) addEventListener(type, onDrag, controller)
    return () => controller.abort()
  }, [onDrop])
  return isOver ? <div class="drop">{printable(label)}</div> : null
}

const TASK_ICONS = { running: LoaderCircle, done: CircleCheck, failed: CircleAlert }

/** Everything that is drawn above the page. */
export function Overlays() {
  return (
    <aside aria-label="Notifications and dialogs">
      <div class="toasts" role="status">
        {tasks.value.map(({ id, state, text, fraction, offer }) => (
          <div key={id} class={`toast ${state}`}>
            <Icon of={TASK_ICONS[state]} />
            <div>
              {printable(text)}
              {Number.isFinite(fraction) && <progress value={fraction} aria-label="Progress" />}
            </div>
            {offer && (
              <button type="button" onClick={offer.run}>
                {offer.label}
              </button>
            )}
            {state !== 'running' && <IconButton label="Dismiss" icon={X} onClick={() => dismiss(id)} />}
          </div>
        ))}
      </div>
      <Menu />
      <Dialogs />
    </aside>
  )
}
