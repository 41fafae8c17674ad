/** Links to the previous and next image in the same folder. */
import type { Content } from '../state/browse.ts'
import { listFolder, naturalOrder } from '../state/listing.ts'
import { client } from '../state/state.ts'
import { kindOf } from '../text/file-kinds.ts'
import { below, hashOf, type Route, titleOf } from '../text/route.ts'
import { useLoaded } from './action.tsx'

/** Entries of the folder that are searched for images. */
const ENTRIES_MAX = 2_000

export function PhotoNav({ at, root }: { at: Route; root: Content['root'] }) {
  const folder = { ...at, path: at.path.slice(0, -1) }
  const where = [root, ...folder.path].join('/')
  // After a failure the image is still shown, without navigation.
  const { value: photos = [] } = useLoaded(
    async (signal) => {
      if (client.value === undefined) return []
      const cid = await client.value.locate(where, { signal })
      const { entries } = await listFolder(client.value, cid, { prefix: '', limit: ENTRIES_MAX, signal })
      return entries.flatMap(({ name }) => (kindOf(name) === 'image' ? [name] : [])).sort(naturalOrder)
    },
    [client.value, where]
  )
  const index = photos.indexOf(titleOf(at))
  if (index < 0 || photos.length < 2) return null
  const [previous, next] = [photos[index - 1], photos[index + 1]]
  return (
    <nav class="buttons" aria-label="Photos">
      {previous !== undefined && <a href={hashOf(below(folder, previous))}>Previous</a>}
      <span class="soft">
        {index + 1} of {photos.length}
      </span>
      {next !== undefined && <a href={hashOf(below(folder, next))}>Next</a>}
    </nav>
  )
}
