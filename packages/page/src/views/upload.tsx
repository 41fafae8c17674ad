/** Upload controls: drop zone, file choosers and progress list. */
import { counted, sized } from '@cairn/core'
import type { ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { connectionError, mayPut } from '../state/state.ts'
import { chosenIn, dismissUpload, droppedIn, put, type Upload, uploads } from '../state/uploads.ts'
import { printable } from '../text/printable.ts'
import { hashOf } from '../text/route.ts'
import { CopyLink } from './links.tsx'

/** @param into a name whose content the dropped files replace */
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

/** For a token that allows uploads but no reads. */
export function UploadOnlyPage() {
  return (
    <section class="panel gate">
      <h1>Add files</h1>
      <DropZone>
        <AddButtons />
        <Uploads />
        <p class="soft small hint">
          Drop files or folders here to upload them. Your token does not allow viewing files.
        </p>
      </DropZone>
    </section>
  )
}

export function Uploads() {
  if (uploads.value.length === 0) return null
  return (
    <ul class="puts" aria-live="polite">
      {uploads.value.map((one) => (
        <UploadRow key={one.id} one={one} />
      ))}
    </ul>
  )
}

function UploadRow({ one }: { one: Upload }) {
  const { id, name, bytes, total, stored, error } = one
  return (
    <li>
      <div>
        {stored === undefined ? (
          <strong>{printable(name)}</strong>
        ) : (
          <a href={hashOf(stored.route)}>{printable(name)}</a>
        )}
        {error !== undefined && <p class="bad">{error}</p>}
        {error === undefined && stored === undefined && (
          <>
            <progress max={total} value={bytes} aria-label={`Adding ${name}`} />
            <span class="soft small">
              {sized(bytes)} of {sized(total)}
            </span>
          </>
        )}
        {stored !== undefined && (
          <p class={stored.replicas < stored.wanted ? 'warn' : 'good'}>
            Stored on {counted(stored.replicas, 'node')}
            {stored.replicas < stored.wanted &&
              ` of ${stored.wanted}. The other copies follow automatically.`}
          </p>
        )}
      </div>
      {stored !== undefined && connectionError.value?.needsToken !== true && (
        <CopyLink route={stored.route} />
      )}
      {(stored !== undefined || error !== undefined) && (
        <button type="button" class="quiet" aria-label={`Dismiss ${name}`} onClick={() => dismissUpload(id)}>
          ✕
        </button>
      )}
    </li>
  )
}
