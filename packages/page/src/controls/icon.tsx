/** Icons, from Lucide. They are decoration: the text beside them, or a label, names the thing. */
import {
  File,
  FileArchive,
  FileCode,
  FileImage,
  FileMusic,
  FilePlay,
  FileSpreadsheet,
  FileSymlink,
  FileText,
  Folder,
  type IconNode
} from 'lucide'
import { h } from 'preact'
import type { Entry } from '../state/listing.ts'
import { type Kind, kindOf } from '../text/file-kinds.ts'

export function Icon({ of, tone = '' }: { of: IconNode; tone?: string }) {
  return (
    <svg class={`icon ${tone}`} viewBox="0 0 24 24" aria-hidden="true">
      {of.map(([tag, attributes]) => h(tag, attributes as object))}
    </svg>
  )
}

const ICONS: Record<Kind | 'directory' | 'symlink', IconNode> = {
  directory: Folder,
  symlink: FileSymlink,
  image: FileImage,
  video: FilePlay,
  audio: FileMusic,
  code: FileCode,
  text: FileText,
  document: FileText,
  sheet: FileSpreadsheet,
  archive: FileArchive,
  other: File
}

export function FileIcon({ name, type }: Pick<Entry, 'name' | 'type'>) {
  const kind = type === 'file' ? kindOf(name) : type
  return <Icon of={ICONS[kind]} tone={`kind-${kind}`} />
}
