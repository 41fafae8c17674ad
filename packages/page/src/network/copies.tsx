/** Replica counts such as "3 of 3", which open the holders. No node is asked while the network is healthy. */
import { createLru } from '@cairn/core'
import { useLoaded, useNearScreen } from '../controls/action.tsx'
import { copiesOf, fewestCopies, type NameEntry } from '../state/names.ts'
import { createQueue } from '../state/queue.ts'
import { status } from '../state/state.ts'
import { type Content, showHolders } from './holders.tsx'

/** How long a count is reused, ms, and how many are. The entries of an encrypted tree all have the same. */
const COUNTED_MS = 30_000
const COUNTED_MAX = 1_000

const counted = createLru<string, number>({
  max: COUNTED_MAX,
  ttl: { ms: COUNTED_MS, nowMs: () => performance.now() }
})
/** A count costs a query to all nodes for every block, so only rows on the screen wait here. */
const enqueue = createQueue()

interface Props {
  content: Content
  replicas: number
}

function Count({ content, replicas, copies }: Props & { copies: number | undefined }) {
  const tone = copies === undefined || copies >= replicas ? '' : copies > 1 ? 'warn' : 'bad'
  return (
    <button
      type="button"
      class={`copies ${tone}`}
      title="Show the nodes that hold it"
      onClick={() => showHolders(content)}
    >
      {copies ?? '…'} of {replicas}
    </button>
  )
}

export function nameCopies(entry: NameEntry) {
  const { root, replicas } = entry
  const copies = status.value?.verdict === 'healthy' ? replicas : copiesOf.value.get(`${root}`)
  return <Count content={entry} replicas={replicas} copies={copies} />
}

/** The count of an entry of a folder. If it fails, the dialog with the holders shows why. */
export function EntryCopies({ content, replicas }: Props) {
  const [cell, isNear] = useNearScreen<HTMLSpanElement>()
  const { verdict, alive } = status.value ?? {}
  const key = `${verdict} ${alive} ${content.root}`
  const { value } = useLoaded(
    async (signal) => {
      if (!isNear || verdict === undefined || verdict === 'healthy') return undefined
      return await enqueue(signal, async () => {
        const copies = counted.get(key) ?? (await fewestCopies(content.root, signal))
        counted.set(key, copies)
        return copies
      })
    },
    [isNear, key]
  )
  return (
    <span ref={cell}>
      <Count content={content} replicas={replicas} copies={verdict === 'healthy' ? replicas : value} />
    </span>
  )
}
