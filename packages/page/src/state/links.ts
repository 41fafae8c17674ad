/** Links to content: for pictures, films and downloads, which a browser asks for itself, and for others. */
import { client } from './state.ts'

interface Link {
  url: string
  untilMs: number
}

const links = new Map<string, Promise<Link>>()
/** A link that ends within this time is not used any more, ms. A film may run for hours. */
const SPARE_MS = 86_400_000

/** @throws CairnError */
export async function linkTo(root: { toString(): string }): Promise<string> {
  const { value: node } = client
  if (node === undefined) throw new RangeError('no client yet')
  const known = await links.get(`${root}`)
  if (known !== undefined && known.untilMs - SPARE_MS > Date.now()) return known.url
  const link = node.link(`${root}`)
  links.set(`${root}`, link)
  link.catch(() => links.delete(`${root}`))
  return (await link).url
}

/** The URL by which the page shows what lies below a link. */
export function urlBelow(link: string, path: readonly string[]): string {
  return [link, ...path.map(encodeURIComponent)].join('/')
}

/** The URL by which it is saved. A folder becomes a zip. */
export function savedAs(link: string, path: readonly string[], fileName: string): string {
  return `${urlBelow(link, path)}?download=true&filename=${encodeURIComponent(fileName)}`
}
