/** The Restore page of one backup: choose a date, browse or search, and restore to this machine. */
import { ChevronLeft, ChevronRight, History, Search } from 'lucide'
import { useEffect, useState } from 'preact/hooks'
import { RestoreCards } from '../backups/restore-cards.tsx'
import { Contents, Matches, restoreAction } from '../backups/state-browser.tsx'
import { onSubmit, useLoaded } from '../controls/action.tsx'
import { Icon } from '../controls/icon.tsx'
import { Empty, Heading, Loading } from '../controls/layout.tsx'
import { IconButton } from '../controls/menu.tsx'
import { isLocal, local } from '../state/local.ts'
import { outcomes, useActivity } from '../state/machine.ts'
import type { StoredBackup } from '../text/local-calls.ts'
import { hashOfRestore, hashOfSection, type RestoreRoute } from '../text/route.ts'
import { momentsOf } from '../text/times.ts'
import { NotLocal } from './backups.tsx'

const BACKUPS = { label: 'Backups', href: hashOfSection('Backups') }

export function Restore({ at }: { at: RestoreRoute }) {
  if (isLocal.value) return <LocalRestore at={at} />
  return (
    <>
      <Heading title={at.name} parents={[BACKUPS]} />
      <NotLocal />
    </>
  )
}

function LocalRestore({ at }: { at: RestoreRoute }) {
  const { name, path } = at
  useActivity()
  const { value, failure } = useLoaded((signal) => local('stored', {}, signal), [outcomes()])
  const [text, setText] = useState('')
  useEffect(() => setText(''), [at])
  const { states = [] } = value?.backups.find((one) => one.name === name) ?? {}
  const chosen = states.find(({ title }) => title === at.state) ?? states[0]
  const position = chosen && { name, path, state: chosen.title, atMs: chosen.atMs }
  const parents = path.map((_, i) => ({
    label: path[i - 1] ?? name,
    href: hashOfRestore({ ...at, path: path.slice(0, i) })
  }))
  return (
    <>
      <Heading
        title={path.at(-1) ?? name}
        parents={[BACKUPS, ...parents]}
        primary={position && restoreAction(position, path.length === 0 ? 'Restore all' : 'Restore this')}
      />
      <RestoreCards name={name} />
      {value === undefined && (failure || <Loading />)}
      {value !== undefined && position === undefined && (
        <div class="card">
          <Empty icon={History} title="This backup has no state" />
        </div>
      )}
      {position !== undefined && (
        <>
          <div class="timeline">
            <Dates at={{ ...at, state: position.state }} states={states} />
            <SearchForm key={hashOfRestore(at)} onSearch={setText} />
          </div>
          {text === '' ? (
            <Contents key={hashOfRestore(position)} position={position} />
          ) : (
            <Matches key={text} name={name} text={text} />
          )}
        </>
      )}
    </>
  )
}

function Dates({ at, states }: { at: RestoreRoute; states: StoredBackup['states'] }) {
  const index = states.findIndex(({ title }) => title === at.state)
  const dateOf = momentsOf(states)
  // Dates add no entries to the history, so Back leads to the parent folder.
  const show = (state: string | undefined) => state && location.replace(hashOfRestore({ ...at, state }))
  return (
    <div class="dates">
      <IconButton label="Earlier" icon={ChevronLeft} onClick={() => show(states[index + 1]?.title)} />
      <select aria-label="Date" value={at.state} onChange={({ currentTarget }) => show(currentTarget.value)}>
        {states.map(({ title, atMs }, i) => (
          <option key={title} value={title}>
            {dateOf(atMs) + (i === 0 ? ' (latest)' : '')}
          </option>
        ))}
      </select>
      <IconButton label="Later" icon={ChevronRight} onClick={() => show(states[index - 1]?.title)} />
    </div>
  )
}

/** A search reads the folders of every state, so it starts on request and not with each key. */
function SearchForm({ onSearch }: { onSearch(text: string): void }) {
  return (
    <form onSubmit={onSubmit((field) => onSearch(field('text')))}>
      <input
        name="text"
        type="search"
        aria-label="Search"
        placeholder="Find a file by name"
        onInput={({ currentTarget }) => currentTarget.value === '' && onSearch('')}
      />
      <button type="submit">
        <Icon of={Search} />
        Search
      </button>
    </form>
  )
}
