/** File list of a share link, with download and media preview. */
import { isError, sized } from '@cairn/core'
import { useSignal } from '@preact/signals'
import type { Opened, SharedFile } from '../state/shared.ts'
import { type Kind, kindOf } from '../text/file-kinds.ts'
import { printable } from '../text/printable.ts'

/** A page or a script is never shown, only saved. */
const SHOWN: readonly Kind[] = ['picture', 'film', 'sound']
/** A browser has begun to save by then. */
const SAVING_MS = 60_000

export function Shared({ opened }: { opened: Opened }) {
  const { title } = opened
  return (
    <section class="panel names">
      <header>
        <h1>{title}</h1>
      </header>
      <FileList opened={opened} />
      <p class="soft small">
        The files are decrypted in your browser; the server cannot read them. To download all of them, run
        cairn get with this address in quotes.
      </p>
      <p class="soft small">
        This link expires, and its sender can revoke it. Files that you have saved stay yours.
      </p>
    </section>
  )
}

/** @param why it can't be opened, with what to do if that is known */
export function Unopened({ why }: { why: Error & { hint?: string } }) {
  return (
    <section class="panel names" role="alert">
      <h1>This link cannot be opened</h1>
      <p class="bad sentence">{why.message}</p>
      {why.hint !== undefined && <p class="soft sentence">{why.hint}</p>}
    </section>
  )
}

export function FileList({ opened }: { opened: Opened }) {
  const { files, isCut } = opened
  return (
    <>
      {files.length === 0 && <p class="soft">This folder is empty.</p>}
      <ul class="shared">
        {files.map((file) => (
          <Row key={file.name} file={file} opened={opened} />
        ))}
      </ul>
      {isCut && <p class="soft">Showing the first {files.length} files.</p>}
    </>
  )
}

function Row({ file, opened }: { file: SharedFile; opened: Opened }) {
  const done = useSignal<number | undefined>(undefined)
  const trouble = useSignal('')
  const shown = useSignal('')
  const kind = kindOf(file.name)
  const fetched = async (use: (url: string) => void): Promise<void> => {
    done.value = 0
    trouble.value = ''
    try {
      const content = await opened.read(file, (bytes) => {
        done.value = bytes
      })
      use(URL.createObjectURL(content))
    } catch (error) {
      trouble.value = isError(error) ? error.message : String(error)
    }
    done.value = undefined
  }
  const show = (url: string): void => {
    shown.value = url
  }
  const isBusy = done.value !== undefined
  return (
    <li>
      <span>{printable(file.name)}</span> <span class="soft">{sized(file.size)}</span>{' '}
      {SHOWN.includes(kind) && shown.value === '' && (
        <button type="button" disabled={isBusy} onClick={() => fetched(show)}>
          {' '}
          View{' '}
        </button>
      )}{' '}
      <button type="button" disabled={isBusy} onClick={() => fetched((url) => save(url, file.name))}>
        Save
      </button>{' '}
      {isBusy && <progress max={Math.max(1, file.size)} value={done.value} />}
      {trouble.value !== '' && (
        <p class="bad" role="alert">
          {trouble.value}
        </p>
      )}
      {shown.value !== '' && kind === 'picture' && <img src={shown.value} alt={file.name} />}
      {/* biome-ignore lint/a11y/useMediaCaption: captions are in the file, if there are any */}
      {shown.value !== '' && kind === 'film' && <video src={shown.value} controls />}
      {/* biome-ignore lint/a11y/useMediaCaption: the same */}
      {shown.value !== '' && kind === 'sound' && <audio src={shown.value} controls />}
    </li>
  )
}

function save(url: string, name: string): void {
  const link = document.createElement('a')
  link.href = url
  link.download = name.split('/').at(-1) ?? name
  link.click()
  setTimeout(() => URL.revokeObjectURL(url), SAVING_MS)
}
