/**
 * Thumbnails for the photo grid. They come from the node if it has them. Otherwise the page makes them from
 * the originals, one at a time; on a phone only with the user's consent, because originals are large.
 */
import { createLru } from '@cairn/core'
import { signal } from '@preact/signals'
import { ORIGINAL_BYTES_MAX, THUMBNAIL_PIXELS, THUMBNAIL_QUALITY } from '../text/thumbnail.ts'
import { createQueue } from './queue.ts'
import type { Item, Source } from './source.ts'

/** About 1,000 photos. */
const CACHED_BYTES = 16 * 1024 * 1024
/** A screen of originals up to this size is no more than a megabyte. */
const SMALL_BYTES = 64_000

export const mayLoadOriginals = signal(!matchMedia('(max-width: 48rem), (pointer: coarse)').matches)

const made = createLru<string, Blob>({ max: CACHED_BYTES, weigh: ({ size }) => size })
/** Only tiles on the screen wait. Fetches are queued too, to leave the browser's connections for the rest. */
const [enqueueFetch, enqueueScaling] = [createQueue(), createQueue()]

/** @returns `needs-consent` until `mayLoadOriginals` is set; undefined if the file is too large */
export async function thumbnailOf(
  source: Source,
  file: Item,
  signal: AbortSignal
): Promise<Blob | 'needs-consent' | undefined> {
  const { cid, path, size = 0 } = file
  const key = `${cid ?? path.join('/')}`
  const known = made.get(key) ?? (await enqueueFetch(signal, async () => source.thumbnail?.(file, signal)))
  if (known !== undefined || size > ORIGINAL_BYTES_MAX) return known
  if (size > SMALL_BYTES && !mayLoadOriginals.value) return 'needs-consent'
  return await enqueueScaling(signal, async () => {
    const jpeg = await scaleDown(await source.read(file, { signal }))
    made.set(key, jpeg)
    // If the node does not take it, the only effect is that the next browser makes its own.
    await Promise.allSettled([source.storeThumbnail?.(file, jpeg)])
    return jpeg
  })
}

async function scaleDown(original: Blob): Promise<Blob> {
  const image = await createImageBitmap(original)
  const side = Math.min(image.width, image.height)
  const size = Math.min(side, THUMBNAIL_PIXELS)
  const canvas = new OffscreenCanvas(size, size)
  const pen = canvas.getContext('2d') as OffscreenCanvasRenderingContext2D
  pen.fillStyle = 'white'
  pen.fillRect(0, 0, size, size)
  pen.imageSmoothingQuality = 'high'
  pen.drawImage(image, (image.width - side) / 2, (image.height - side) / 2, side, side, 0, 0, size, size)
  image.close()
  return await canvas.convertToBlob({ type: 'image/jpeg', quality: THUMBNAIL_QUALITY / 100 })
}
