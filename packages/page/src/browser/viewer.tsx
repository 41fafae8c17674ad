/** File preview for images, video, audio and text, with links to the neighbouring photos. */
import { sized } from '@cairn/core'
import { ChevronLeft, ChevronRight, EyeOff, FileSymlink, Play } from 'lucide'
import { useState } from 'preact/hooks'
import { useKeys, useLoaded, useObjectUrl } from '../controls/action.tsx'
import { Icon } from '../controls/icon.tsx'
import { Empty, Loading } from '../controls/layout.tsx'
import { naturalOrder } from '../state/listing.ts'
import type { Item, Source } from '../state/source.ts'
import { kindOf } from '../text/file-kinds.ts'
import { printable } from '../text/printable.ts'
import { moment } from '../text/times.ts'
import { sentence } from '../text/verdict.ts'

const TEXT_BYTES_MAX = 100_000
/** Encrypted media cannot be streamed. Above this size, it is decrypted only on request. */
const DECRYPTED_BYTES_MAX = 200_000_000
/** Entries of the folder that are searched for photos. */
const NEIGHBOURS_MAX = 2_000

interface Props {
  source: Source
  file: Item
  hrefOf(path: readonly string[]): string
}

export function Viewer(props: Props) {
  const { name, path, size, modifiedMs } = props.file
  const details = [size !== undefined && sized(size), modifiedMs !== undefined && moment(modifiedMs)]
  return (
    <div class="card viewer">
      <div class="toolbar">
        <span class="soft">{details.filter(Boolean).join(' · ')}</span>
        {kindOf(name) === 'image' && path.length > 0 && <Neighbours {...props} />}
      </div>
      <Preview {...props} />
    </div>
  )
}

function Preview(props: Props) {
  const { name, type, target = '', size = 0 } = props.file
  const kind = kindOf(name)
  if (type === 'symlink') return <Empty icon={FileSymlink} title={`Symbolic link to ${printable(target)}`} />
  if (kind === 'text' || kind === 'code') return <Text {...props} />
  const isMedia = kind === 'image' || kind === 'video' || kind === 'audio'
  if (!isMedia) return <NoPreview />
  return props.source.link || size <= DECRYPTED_BYTES_MAX ? <Media {...props} /> : <LargeMedia {...props} />
}

function LargeMedia(props: Props) {
  const [isWanted, setWanted] = useState(false)
  if (isWanted) return <Media {...props} />
  return (
    <Empty icon={Play} title="This file must be decrypted completely first">
      <button type="button" onClick={() => setWanted(true)}>
        Decrypt and open
      </button>
    </Empty>
  )
}

function NoPreview({ error }: { error?: Error | undefined }) {
  return (
    <Empty icon={EyeOff} title="No preview">
      {error ? sentence(error.message) : 'Download the file to open it.'}
    </Empty>
  )
}

function Media({ source, file }: Props) {
  const [hasFailed, setFailed] = useState(false)
  const [doneBytes, onBytes] = useState(0)
  const { value, error } = useLoaded<string | Blob>(
    (signal) => source.link?.(file) ?? source.read(file, { signal, onBytes }),
    [`${file.cid}`]
  )
  const decrypted = useObjectUrl(typeof value === 'string' ? undefined : value)
  const src = typeof value === 'string' ? value : decrypted
  if (hasFailed || error) return <NoPreview error={error} />
  if (src === undefined && doneBytes === 0) return <Loading />
  if (src === undefined) {
    return (
      <div class="empty">
        <progress aria-label="Decrypted so far" value={doneBytes} max={file.size} />
      </div>
    )
  }
  const Player = kindOf(file.name) === 'video' ? 'video' : 'audio'
  const onError = (): void => setFailed(true)
  return (
    <div class="stage">
      {kindOf(file.name) === 'image' ? (
        <img src={src} alt={file.name} onError={onError} />
      ) : (
        <Player src={src} controls onError={onError} />
      )}
    </div>
  )
}

function Text({ source, file }: Props) {
  const { value, error } = useLoaded(
    async (signal) => (await source.read(file, { signal, bytesMax: TEXT_BYTES_MAX })).text(),
    [`${file.cid}`]
  )
  if (error || value?.includes('\0')) return <NoPreview error={error} />
  if (value === undefined) return <Loading />
  return (
    <>
      <pre>{value}</pre>
      {(file.size ?? 0) > TEXT_BYTES_MAX && (
        <p class="empty soft">Only the beginning is shown. Download the file to see all of it.</p>
      )}
    </>
  )
}

/** If the folder cannot be listed, the photo is shown without these links. */
function Neighbours({ source, file, hrefOf }: Props) {
  const folder = file.path.slice(0, -1)
  const { value } = useLoaded(
    (signal) => source.list(folder, { prefix: '', limit: NEIGHBOURS_MAX }, signal),
    [source]
  )
  const photos = (value?.entries ?? [])
    .flatMap(({ name, type }) => (type === 'file' && kindOf(name) === 'image' ? [name] : []))
    .sort(naturalOrder)
  const index = photos.indexOf(file.name)
  const [previous, next] = [photos[index - 1], photos[index + 1]].map(
    (name) => name && hrefOf([...folder, name])
  )
  useKeys(({ key }) => {
    const href = { ArrowLeft: previous, ArrowRight: next, Escape: hrefOf(folder) }[key]
    return href !== undefined && (() => location.assign(href))
  })
  if (index < 0 || photos.length < 2) return null
  return (
    <nav class="buttons" aria-label="Photos">
      {previous && (
        <a href={previous} aria-label="Previous">
          <Icon of={ChevronLeft} />
        </a>
      )}
      <span class="soft">
        {index + 1} of {photos.length}
      </span>
      {next && (
        <a href={next} aria-label="Next">
          <Icon of={ChevronRight} />
        </a>
      )}
    </nav>
  )
}
