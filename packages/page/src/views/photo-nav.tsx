/** Links to the previous and next image in the same folder. */
import { useEffect, useState } from 'preact/hooks'
import type { Content } from '../state/browse.ts'
import { listFolder, naturalOrder } from '../state/listing.ts'
import { client } from '../state/state.ts'
import { kindOf } from '../text/file-kinds.ts'
import { below, hashOf, type Route, titleOf } from '../text/route.ts'

/** Entries of the folder that are searched for images. */
const ENTRIES_MAX = 2_000

export function PhotoNav({ at, root }: { at: Route; root: Content['root'] }) {
  const folder = { ...at, path: at.path.slice(0, -1) }
  const [photos, setPhotos] = useState<readonly string[]>([])
  const { value: node } = client
  useEffect(() => {
    if (node === undefined) return
    const gone = new AbortController()
    const { signal } = gone
    const listing = node
      .locate([root, ...folder.path].join('/'), { signal })
      .then((cid) => listFolder(node, cid, { prefix: '', limit: ENTRIES_MAX, signal }))
    listing.then(
      ({ entries }) =>
        setPhotos(
          entries
            .map(({ name }) => name)
            .filter((name) => kindOf(name) === 'picture')
            .sort(naturalOrder)
        ),
      () => setPhotos([]) // the image is still shown, without navigation
    )
    return () => gone.abort()
  }, [node, `${root}`, hashOf(folder)])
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
