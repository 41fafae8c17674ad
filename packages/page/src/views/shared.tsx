/** File list of a share link, with download and media preview. */
import { isError, sized } from '@cairn/core'
import { useSignal } from '@preact/signals'
import type { SharedFile, SharedFolder } from '../state/shared.ts'
import { type Kind, kindOf } from '../text/file-kinds.ts'
import { printable } from '../text/printable.ts'

/** HTML and scripts are never previewed, only saved. */
const PREVIEWED_KINDS: readonly Kind[] = ['image', 'video', 'audio']
/** Lifetime of a download's object URL. A browser has begun to save by then. */
const SAVING_MS = 60_000

export function Shared({ folder }: { folder: SharedFolder }) {
  const { title } = folder
  return (
    <section class="panel names">
      <header>
        <h1>{title}</h1>
      </header>
      <FileList folder={folder} />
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

export function LinkError({ error }: { error: Error & { hint?: string } }) {
  return (
    <section class="panel names" role="alert">
      <h1>This link cannot be opened</h1>
      <p class="bad sentence">{error.message}</p>
      {error.hint !== undefined && <p class="soft sentence">{error.hint}</p>}
    </section>
  )
}

export function FileList({ folder }: { folder: SharedFolder }) {
  const { files, isTruncated } = folder
  return (
    <>
      {files.length === 0 && <p class="soft">This folder is empty.</p>}
      <ul class="shared">
        {files.map((file) => (
          <Row key={file.name} file={file} folder={folder} />
        ))}
      </ul>
      {isTruncated && <p class="soft">Showing the first {files.length} files.</p>}
    </>
  )
}

function Row({ file, folder }: { file: SharedFile; folder: SharedFolder }) {
  const done = useSignal<number | undefined>(undefined)
  const failure = useSignal('')
  const previewUrl = useSignal('')
  const kind = kindOf(file.name)
  const download = async (use: (url: string) => void): Promise<void> => {
    done.value = 0
    failure.value = ''
    try {
      const content = await folder.read(file, (bytes) => {
        done.value = bytes
      })
      use(URL.createObjectURL(content))
    } catch (error) {
      failure.value = isError(error) ? error.message : String(error)
    }
    done.value = undefined
  }
  const show = (url: string): void => {
    previewUrl.value = url
  }
  const isBusy = done.value !== undefined
  return (
    <li>
      <span>{printable(file.name)}</span> <span class="soft">{sized(file.size)}</span>{' '}
      {PREVIEWED_KINDS.includes(kind) && previewUrl.value === '' && (
        <button type="button" disabled={isBusy} onClick={() => download(show)}>
          {' '}
          View{' '}
        </button>
      )}{' '}
      <button type="button" disabled={isBusy} onClick={() => download((url) => save(url, file.name))}>
        Save
      </button>{' '}
      {isBusy && <progress max={Math.max(1, file.size)} value={done.value} />}
      {failure.value !== '' && (
        <p class="bad" role="alert">
          {failure.value}
        </p>
      )}
      {previewUrl.value !== '' && kind === 'image' && <img src={previewUrl.value} alt={file.name} />}
      {/* biome-ignore lint/a11y/useMediaCaption: captions are in the file, if there are any */}
      {previewUrl.value !== '' && kind === 'video' && <video src={previewUrl.value} controls />}
      {/* biome-ignore lint/a11y/useMediaCaption: the same */}
      {previewUrl.value !== '' && kind === 'audio' && <audio src={previewUrl.value} controls />}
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
