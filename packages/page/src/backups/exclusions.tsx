/** The exclusions in a backup's dialog. Those that belong to a folder come and go with it. */
import { FolderMinus } from 'lucide'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useLoaded } from '../controls/action.tsx'
import { ActionButton } from '../controls/menu.tsx'
import { local } from '../state/local.ts'
import { exclusionOf, liesInside, mergedLines } from '../text/backups.ts'
import { chooseFolder } from './folder-picker.tsx'

const linesOf = (text: string): string[] => text.split('\n').filter((line) => line.trim() !== '')

/** @param name that of an existing backup, whose exclusions follow the paths */
export function useExclusions(name: string | undefined, paths: string[]) {
  const [text, setText] = useState('')
  const [stored, setStored] = useState({ paths: [] as string[], exclude: [] as string[] })
  const { value, failure } = useLoaded(
    async (signal) => {
      const isStored = name !== undefined && paths.length > 0
      return { paths, exclude: isStored ? (await local('exclusions', { name, paths }, signal)).exclude : [] }
    },
    [paths]
  )
  useEffect(() => {
    if (value === undefined) return
    const isOrphan = (line: string) => liesInside(line, stored.paths) && !liesInside(line, value.paths)
    const lines = mergedLines(linesOf(text), stored.exclude, value.exclude)
    setText(lines.filter((line) => !isOrphan(line)).join('\n'))
    setStored(value)
  }, [value])
  return {
    text,
    setText,
    lines: linesOf(text),
    isCurrent: stored.paths === paths,
    hasStored: stored.exclude.length > 0,
    failure
  }
}

export function Exclusions({
  paths,
  exclusions
}: {
  paths: string[]
  exclusions: ReturnType<typeof useExclusions>
}) {
  const { text, setText, lines } = exclusions
  // It opens once there is a pattern, and does not close while the user types.
  const hadLines = useRef(false)
  hadLines.current ||= lines.length > 0
  const onChosen = (folder: string): void => {
    const pattern = exclusionOf(folder, paths)
    if (pattern === undefined) throw new Error('choose a folder inside one that is backed up')
    setText([...lines, pattern].join('\n'))
  }
  const choose = () => chooseFolder({ title: 'Exclude a folder', start: paths[0], onChosen })
  return (
    <details class="exclusions" open={hadLines.current}>
      <summary>Exclusions</summary>
      <div class="stack">
        <label>
          One on each line: a full path, or a pattern for every folder, such as *.iso
          <textarea rows={3} value={text} onInput={(event) => setText(event.currentTarget.value)} />
        </label>
        <div>
          <ActionButton action={{ label: 'Exclude a folder', icon: FolderMinus, run: choose }} />
        </div>
      </div>
    </details>
  )
}
