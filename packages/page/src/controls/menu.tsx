/** Actions, as buttons and as a pop-up menu that the arrow keys operate. */
import { signal } from '@preact/signals'
import { Ellipsis, type IconNode } from 'lucide'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { Icon } from './icon.tsx'

export interface Action {
  label: string
  icon: IconNode
  run(): unknown
  isDanger?: boolean
  /** The key that runs it on the selection, as `KeyboardEvent.key`. */
  shortcut?: string
}

/** Distance of a menu from its button and from the edges of the window, px. */
const GAP = 6

const opened = signal<{ button: HTMLElement; actions: readonly Action[] } | undefined>(undefined)

export const available = (...actions: (Action | false | undefined)[]): Action[] =>
  actions.filter((action) => action !== false && action !== undefined)

export function ActionButton({ action, class: style }: { action: Action; class?: string }) {
  const { label, icon, run, isDanger } = action
  return (
    <button type="button" class={style ?? (isDanger ? 'bad' : '')} title={label} onClick={() => run()}>
      <Icon of={icon} />
      <span>{label}</span>
    </button>
  )
}

export function IconButton(props: {
  label: string
  icon: IconNode
  class?: string
  'aria-haspopup'?: 'menu'
  onClick(event: { currentTarget: HTMLElement }): void
}) {
  const { label, icon, class: style = '', ...rest } = props
  return (
    <button type="button" class={`icon-only ${style}`} aria-label={label} title={label} {...rest}>
      <Icon of={icon} />
    </button>
  )
}

export function MenuButton({ label, actions }: { label: string; actions: readonly Action[] }) {
  if (actions.length === 0) return null
  const open = ({ currentTarget }: { currentTarget: HTMLElement }): void => {
    opened.value = { button: currentTarget, actions }
  }
  return <IconButton label={label} icon={Ellipsis} aria-haspopup="menu" onClick={open} />
}

export function Menu() {
  const menu = useRef<HTMLDivElement>(null)
  const current = opened.value
  useLayoutEffect(() => {
    if (menu.current === null || current === undefined) return
    const { style } = menu.current
    menu.current.togglePopover(true)
    const { right, top, bottom } = current.button.getBoundingClientRect()
    const { offsetWidth: width, offsetHeight: height } = menu.current
    style.left = `${Math.max(GAP, right - width)}px`
    const fitsBelow = bottom + height + 2 * GAP < innerHeight
    style.top = `${fitsBelow ? bottom + GAP : Math.max(GAP, top - height - GAP)}px`
    menu.current.querySelector('button')?.focus()
  }, [current])
  const close = (): void => {
    menu.current?.togglePopover(false)
    current?.button.focus()
  }
  const onKeyDown = (event: KeyboardEvent): void => {
    const items = [...(menu.current?.querySelectorAll('button') ?? [])]
    const at = items.indexOf(event.target as HTMLButtonElement)
    const next = { ArrowDown: (at + 1) % items.length, ArrowUp: at - 1, Home: 0, End: -1 }[event.key]
    if (event.key === 'Tab' || event.key === 'Escape') close()
    if (next === undefined) return
    event.preventDefault()
    items.at(next)?.focus()
  }
  return (
    <div ref={menu} popover="auto" role="menu" aria-label="Actions" onKeyDown={onKeyDown}>
      {current?.actions.map(({ label, icon, run, isDanger }) => (
        <button
          key={label}
          type="button"
          role="menuitem"
          class={isDanger ? 'bad' : ''}
          onClick={() => {
            close()
            run()
          }}
        >
          <Icon of={icon} />
          {label}
        </button>
      ))}
    </div>
  )
}
