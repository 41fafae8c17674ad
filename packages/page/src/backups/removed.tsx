/** The offer to bring back states that a mistake or a thief has removed, while they are locked. */
import { counted } from '@cairn/core'
import { Undo2 } from 'lucide'
import { useLoaded } from '../controls/action.tsx'
import { ActionButton } from '../controls/menu.tsx'
import { local } from '../state/local.ts'
import { loadNames, names } from '../state/names.ts'
import { printable } from '../text/printable.ts'
import { task } from './transfer.tsx'

export function RemovedStates({ onChange }: { onChange(): void }) {
  const { value, failure, reload } = useLoaded(
    (signal) => local('removed', {}, signal),
    [names.value?.length]
  )
  const bringBack = (name: string) =>
    task('Bringing the states back', async () => {
      await local('bring-back', { name }).finally(reload).finally(onChange)
      await loadNames()
    })
  return (
    <>
      {failure}
      {value?.backups.map(({ name, states }) => (
        <div key={name} class="banner">
          <p>
            Your friends' machines still have {counted(states, 'removed state')} of {printable(name)}, for a
            limited time.
          </p>
          <ActionButton action={{ label: 'Bring back', icon: Undo2, run: bringBack(name) }} />
        </div>
      ))}
    </>
  )
}
