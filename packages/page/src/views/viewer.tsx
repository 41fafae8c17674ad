/** File preview for images, video, audio and text. */
import { sized } from '@cairn/core'
import { useState } from 'preact/hooks'
import { type Content, targetAt, textAt } from '../state/browse.ts'
import { client } from '../state/state.ts'
import { kindOf } from '../text/file-kinds.ts'
import { type Route, titleOf } from '../text/route.ts'
import { useLoaded } from './action.tsx'
import { useLink } from './folder.tsx'
import { PhotoNav } from './photo-nav.tsx'

const TEXT_BYTES_MAX = 100_000

export function Viewer({ at, content }: { at: Route; content: Content }) {
  const where = [content.root, ...at.path].join('/')
  return content.type === 'symlink' ? (
    <Target where={where} />
  ) : (
    <File at={at} content={content} where={where} />
  )
}

function File({ at, content, where }: { at: Route; content: Content; where: string }) {
  const url = useLink(content.root, at.path)
  const name = titleOf(at)
  const kind = kindOf(name)
  const [failed, setFailed] = useState(false)
  const onError = (): void => setFailed(true)
  return (
    <figure class="viewer">
      {kind === 'image' && at.path.length > 0 && <PhotoNav at={at} root={content.root} />}
      {url !== undefined && !failed && kind === 'image' && <img src={url} alt={name} onError={onError} />}
      {/* biome-ignore lint/a11y/useMediaCaption: user content has none */}
      {url !== undefined && !failed && kind === 'video' && <video src={url} controls onError={onError} />}
      {/* biome-ignore lint/a11y/useMediaCaption: user content has none */}
      {url !== undefined && !failed && kind === 'audio' && <audio src={url} controls onError={onError} />}
      {kind === 'text' && <Text where={where} isComplete={(content.size ?? 0) <= TEXT_BYTES_MAX} />}
      {(failed || kind === 'other') && (
        <p class="soft">No preview is available. Download the file to open it.</p>
      )}
      <figcaption class="soft">{content.size !== undefined && sized(content.size)}</figcaption>
    </figure>
  )
}

/** Shows a symlink's target without following it. */
function Target({ where }: { where: string }) {
  const { value: text, error } = useLoaded(
    async () => client.value && targetAt(client.value, where),
    [client.value, where]
  )
  return <p class="soft">{error ?? (text === undefined ? '' : `Symbolic link to ${text}`)}</p>
}

function Text({ where, isComplete }: { where: string; isComplete: boolean }) {
  const { value: text, error } = useLoaded(
    async () => client.value && textAt(client.value, where, TEXT_BYTES_MAX),
    [client.value, where]
  )
  if (error !== undefined) return <p class="soft">{error}</p>
  return (
    <>
      <pre>{text}</pre>
      {!isComplete && <p class="soft">Only the beginning is shown. Download the file to see all of it.</p>}
    </>
  )
}
