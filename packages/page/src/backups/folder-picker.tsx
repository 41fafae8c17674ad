/** The choice of a folder on this machine, by typing its path or by walking to it. */
import { ChevronRight, CornerLeftUp, FolderSymlink } from 'lucide'
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useLoaded } from '../controls/action.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import { FileIcon, Icon } from '../controls/icon.tsx'
import { local } from '../state/local.ts'
import { printable } from '../text/printable.ts'
import { sentence } from '../text/verdict.ts'

interface PickerProps {
  /** Undefined for the user's home folder. */
  path: string | undefined
  onChange(path: string): void
  /** Shown instead of the error for a path that does not exist. */
  absentText?: string
}

/** Its form field `folder` has the path. */
export function FolderPicker({ path, onChange, absentText }: PickerProps) {
  const field = useRef<HTMLInputElement>(null)
  const list = useRef<HTMLFieldSetElement>(null)
  const { value, error } = useLoaded(
    (signal) => local('folders', { path: path || undefined }, signal),
    [path]
  )
  // The home folder arrives when the user may be about to type, which must replace it.
  const suggestion = path === undefined ? value?.path : undefined
  useLayoutEffect(() => {
    if (suggestion !== undefined) field.current?.setSelectionRange(0, suggestion.length)
  }, [suggestion])
  const entry = (label: string, target: string, icon: ComponentChildren, isUp = false) => (
    <button
      key={target}
      type="button"
      onClick={() => {
        onChange(target)
        list.current?.focus() // the button is about to go
      }}
    >
      {icon}
      <span>{printable(label)}</span>
      {!isUp && <Icon of={ChevronRight} />}
    </button>
  )
  const trouble = error && ((/no such file/.test(error.message) && absentText) || sentence(error.message))
  return (
    <>
      <label>
        Folder
        <input
          ref={field}
          name="folder"
          required
          autocomplete="off"
          spellcheck={false}
          value={path ?? suggestion ?? ''}
          onInput={({ currentTarget }) => onChange(currentTarget.value)}
        />
      </label>
      <fieldset ref={list} class="picker folders" tabIndex={-1} aria-label="Folders in it">
        {value?.parent !== undefined &&
          entry('Parent folder', value.parent, <Icon of={CornerLeftUp} />, true)}
        {value?.folders.map(({ name, path: target, leadsTo }) =>
          leadsTo === undefined
            ? entry(name, target, <FileIcon name={name} type="directory" />)
            : entry(`${name} (link to ${leadsTo})`, target, <Icon of={FolderSymlink} tone="kind-directory" />)
        )}
        {value?.isTruncated && <p class="empty soft">Further folders are not shown. Type their path.</p>}
        {trouble && <p class="empty soft">{printable(trouble)}</p>}
      </fieldset>
    </>
  )
}

interface ChoiceProps {
  title: string
  start?: string | undefined
  /** Throws to refuse the folder. */
  onChosen(path: string): void
}

function FolderDialog({ title, start, onChosen }: ChoiceProps) {
  const [path, setPath] = useState(start)
  const submit = async () => onChosen((await local('folders', { path })).path)
  return (
    <Dialog title={title} action="Choose" submit={submit}>
      <FolderPicker path={path} onChange={setPath} />
    </Dialog>
  )
}

export const chooseFolder = (props: ChoiceProps): Promise<void> => openDialog(<FolderDialog {...props} />)
