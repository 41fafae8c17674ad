/** The content of the Restore page: a folder of one state, a file's versions, or the matches of a search. */
import { sized } from '@cairn/core'
import { History } from 'lucide'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { useLoaded } from '../controls/action.tsx'
import { FileIcon } from '../controls/icon.tsx'
import { Loading } from '../controls/layout.tsx'
import { RecordRow } from '../controls/records.tsx'
import { LISTED_MAX, PAGE_ENTRIES } from '../state/listing.ts'
import { local } from '../state/local.ts'
import type { StoredEntry, Version } from '../text/local-calls.ts'
import { printable } from '../text/printable.ts'
import { hashOfRestore } from '../text/route.ts'
import { moment, momentsOf } from '../text/times.ts'
import { sentence } from '../text/verdict.ts'
import { askToRestore } from './restore-dialog.tsx'

/** A path in one state of a backup. */
export interface Position extends Omit<Version, 'size'> {
  name: string
}

export const restoreAction = ({ name, state, path, atMs }: Position, label = 'Restore') => ({
  label,
  icon: History,
  run: () => askToRestore({ title: path.at(-1) ?? name, state, path, atMs })
})

/** A name that is not UTF-8 fits neither a URL nor a command line. It is restored with its folder. */
const isAddressable = ({ path }: Position): boolean => path.every((name) => name.isWellFormed())

interface RowProps {
  position: Position
  title: string
  type?: StoredEntry['type']
  details: readonly (string | false)[]
  isLink?: boolean
}

function Row({ position, title, type = 'file', details, isLink = true }: RowProps) {
  return (
    <RecordRow
      icon={<FileIcon name={position.path.at(-1) ?? ''} type={type} />}
      title={title}
      {...(isLink && isAddressable(position) && { href: hashOfRestore(position) })}
      details={details}
      actions={[isAddressable(position) && restoreAction(position)]}
    />
  )
}

function List({
  title,
  children,
  remark
}: {
  title: string
  children: ComponentChildren
  remark: ComponentChildren
}) {
  return (
    <section class="card" aria-label={title}>
      <div class="toolbar">
        <h2>{title}</h2>
      </div>
      <ul class="records">{children}</ul>
      {remark && <p class="empty soft">{remark}</p>}
    </section>
  )
}

/** The caller keys it by the position. */
export function Contents({ position }: { position: Position }) {
  const { state, path, atMs } = position
  const [limit, setLimit] = useState(PAGE_ENTRIES)
  const { value, error, failure } = useLoaded(
    (signal) => local('browse', { state, path, limit }, signal),
    [limit]
  )
  if (/does not contain/.test(error?.message ?? ''))
    return (
      <p class="card empty soft">
        The backup of {moment(atMs)} has nothing at this path. Choose another date, or search for the name.
      </p>
    )
  if (value === undefined) return failure || <Loading />
  if (value.type !== 'directory') return <Versions position={position} />
  const isFolder = ({ type }: StoredEntry): number => Number(type === 'directory')
  const more =
    limit < LISTED_MAX ? (
      <button type="button" onClick={() => setLimit(LISTED_MAX)}>
        Show more
      </button>
    ) : (
      'Further entries are not shown. Search for them by name.'
    )
  return (
    <List
      title={`As of ${moment(atMs)}`}
      remark={value.more ? more : value.entries.length === 0 && 'This folder is empty.'}
    >
      {value.entries
        .toSorted((a, b) => isFolder(b) - isFolder(a))
        .map(({ name, type, size, modifiedMs }) => (
          <Row
            key={name}
            position={{ ...position, path: [...path, name] }}
            title={name}
            type={type}
            details={[size !== undefined && sized(size), !!modifiedMs && `changed ${moment(modifiedMs)}`]}
          />
        ))}
    </List>
  )
}

function Versions({ position }: { position: Position }) {
  const { name, path } = position
  const { value, failure } = useLoaded((signal) => local('versions', { name, path }, signal), [])
  if (value === undefined) return failure || <Loading />
  const dateOf = momentsOf(value.versions)
  return (
    <List title="Versions" remark="Each version is listed once, under the last backup that has it.">
      {value.versions.map((version, i) => (
        <Row
          key={version.state}
          position={{ name, ...version }}
          title={dateOf(version.atMs)}
          details={[sized(version.size), i === 0 && 'newest']}
          isLink={false}
        />
      ))}
    </List>
  )
}

/** The caller keys it by the text. */
export function Matches({ name, text }: { name: string; text: string }) {
  const { value, failure } = useLoaded((signal) => local('search', { name, text }, signal), [])
  if (value === undefined) return failure || <Loading text="Searching all dates…" />
  const { versions, more, warning } = value
  const dateOf = momentsOf(versions)
  const remark =
    (warning !== undefined && printable(sentence(`Some dates could not be searched: ${warning}`))) ||
    (more && 'Further files match. Type more of the name.') ||
    (versions.length === 0 && 'No file of any date has this name.')
  return (
    <List title="Matches in all dates" remark={remark}>
      {versions.map(({ size, ...version }) => (
        <Row
          key={[version.state, ...version.path].join('/')}
          position={{ name, ...version }}
          title={version.path.at(-1) ?? name}
          details={[version.path.slice(0, -1).join('/'), sized(size), `backup of ${dateOf(version.atMs)}`]}
        />
      ))}
    </List>
  )
}
