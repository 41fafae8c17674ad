/** Upload controls: drop zone, file choosers and progress list. */
import { counted, sized } from '@cairn/core'
import type { ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { connectionError, mayPut } from '../state/state.ts'
import { chosenIn, droppedIn, forgetPut, type Putting, put, puts } from '../state/uploads.ts'
import { printable } from '../text/printable.ts'
import { hashOf } from '../text/route.ts'
import { CopyLink } from './links.tsx'

/** Stands round what files can be dropped on. `into`: a name that gets them as its new version. */
export function DropZone({ into, children }: { into?: string; children: ComponentChildren }) {
  const [isOver, setOver] = useState(false)
  const onDrop = async (event: DragEvent): Promise<void> => {
    event.preventDefault()
    setOver(false)
    if (event.dataTransfer !== null && mayPut.value) await put(await droppedIn(event.dataTransfer), into)
  }
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the buttons in it do the same by keyboard
    <div
      class={`drop ${isOver && mayPut.value ? 'over' : ''}`}
      onDragOver={(event) => {
        event.preventDefault()
        setOver(true)
      }}
      onDragLeave={() => setOver(false)}
      onDrop={onDrop}
    >
      {children}
    </div>
  )
}

export function AddButtons({ into }: { into?: string }) {
  if (!mayPut.value) return null
  return (
    <div class="buttons">
      <Chooser label={into === undefined ? 'Add files' : 'Replace with files…'} into={into} />
      <Chooser label={into === undefined ? 'Add a folder' : 'Replace with a folder…'} into={into} folder />
    </div>
  )
}

function Chooser({
  label,
  into,
  folder = false
}: {
  label: string
  into: string | undefined
  folder?: boolean
}) {
  const input = useRef<HTMLInputElement>(null)
  return (
    <>
      <button
        type="button"
        class={folder || into !== undefined ? 'quiet' : ''}
        onClick={() => input.current?.click()}
      >
        {label}
      </button>
      <input
        ref={input}
        type="file"
        hidden
        multiple
        {...(folder ? { webkitdirectory: true } : {})}
        onChange={async ({ currentTarget }) => {
          const chosen = chosenIn(currentTarget)
          currentTarget.value = '' // otherwise the same files could not be chosen again
          await put(chosen, into)
        }}
      />
    </>
  )
}

/** All that is shown to a token that may put and not read. */
export function AddOnly() {
  return (
    <section class="panel gate">
      <h1>Add files</h1>
      <DropZone>
        <AddButtons />
        <Puts />
        <p class="soft small hint">
          Drop files or folders here to upload them. Your token does not allow viewing files.
        </p>
      </DropZone>
    </section>
  )
}

export function Puts() {
  if (puts.value.length === 0) return null
  return (
    <ul class="puts" aria-live="polite">
      {puts.value.map((one) => (
        <Put key={one.id} one={one} />
      ))}
    </ul>
  )
}

function Put({ one }: { one: Putting }) {
  const { id, name, bytes, total, kept, error } = one
  return (
    <li>
      <div>
        {kept === undefined ? (
          <strong>{printable(name)}</strong>
        ) : (
          <a href={hashOf(kept.route)}>{printable(name)}</a>
        )}
        {error !== undefined && <p class="bad">{error}</p>}
        {error === undefined && kept === undefined && (
          <>
            <progress max={total} value={bytes} aria-label={`Adding ${name}`} />
            <span class="soft small">
              {sized(bytes)} of {sized(total)}
            </span>
          </>
        )}
        {kept !== undefined && (
          <p class={kept.replicas < kept.wanted ? 'warn' : 'good'}>
            Stored on {counted(kept.replicas, 'node')}
            {kept.replicas < kept.wanted && ` of ${kept.wanted}. The other copies follow automatically.`}
          </p>
        )}
      </div>
      {kept !== undefined && connectionError.value?.needsToken !== true && <CopyLink route={kept.route} />}
      {(kept !== undefined || error !== undefined) && (
        <button type="button" class="quiet" aria-label={`Dismiss ${name}`} onClick={() => forgetPut(id)}>
          ✕
        </button>
      )}
    </li>
  )
}
