/** Dialog with the nodes that hold the blocks of a file or folder, as a list and on the map. */
import type { DagStatus } from '@cairn/client'
import { counted, sized } from '@cairn/core'
import { useLoaded } from '../controls/action.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import { Loading } from '../controls/layout.tsx'
import type { NameEntry } from '../state/names.ts'
import { connected } from '../state/unlock.ts'
import { printable } from '../text/printable.ts'
import { sentence } from '../text/verdict.ts'
import { NetworkMap } from './map.tsx'

export interface Content {
  name: string
  /** A CID or `CID/path`. */
  root: NameEntry['root'] | string
}

export const showHolders = ({ name, root }: Content) => openDialog(<Holders name={name} root={root} />)

function Holders({ name, root }: Content) {
  const { value, failure } = useLoaded((signal) => connected().status(root, { signal }), [])
  return (
    <Dialog title={`Copies of "${name}"`} isWide>
      {value === undefined ? failure || <Loading text="Asking every node…" /> : <Report dag={value} />}
    </Dialog>
  )
}

function Report({ dag: { reason, blocks, bytes, holders } }: { dag: DagStatus }) {
  const sorted = holders.toSorted((a, b) => b.blocks - a.blocks || a.name.localeCompare(b.name))
  // Without a holder, not even the size is known.
  const amount = `${sized(bytes)} in ${counted(blocks, 'block')}, on ${counted(holders.length, 'node')}.`
  const shareOf = (held: number): string => (held === blocks ? 'all blocks' : `${held} of ${blocks} blocks`)
  return (
    <>
      <div>
        <p>
          {holders.length > 0 && `${amount} `}
          {printable(sentence(reason))}
        </p>
        <ul class="badges" aria-label="Holders">
          {sorted.map((holder) => (
            <li key={holder.peer} class="badge">
              {printable(holder.name)}
            </li>
          ))}
        </ul>
      </div>
      <NetworkMap labels={new Map(holders.map((holder) => [holder.peer, shareOf(holder.blocks)]))} />
    </>
  )
}
