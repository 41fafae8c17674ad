/** Generated HTML: directory listings and document previews. */
import { type Entry, type GetBlock, pageOf, readDirectory, readNode } from '@cairn/blocks'
import * as dagJson from '@ipld/dag-json'
import type { CID } from 'multiformats/cid'
import { cidIn, decodeDocument } from './documents.ts'
import type { Folder } from './resolve-path.ts'

/** Limit on entries per listing. A truncated listing has a note. */
const LISTED_MAX = 10_000
/** Part of each listing's ETag. Change it with the layout, to invalidate browser caches. */
export const LISTING = 'DirIndex-1'
export const PREVIEW = 'DagIndex-1'

const STYLE = `
body { font: 16px/1.5 system-ui, sans-serif; margin: 2rem auto; max-width: 60rem; padding: 0 1rem; }
:root { color-scheme: light dark; }
td { padding: .2rem 1.5rem .2rem 0; }
td + td { text-align: right; }
.ipfs-hash { font: 12px monospace; opacity: .7; }
pre { white-space: pre-wrap; overflow-wrap: anywhere; }
`

export function escapeHtml(text: string): string {
  return text.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`)
}

function page(title: string, body: string): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${escapeHtml(title)}</title>
<style>${STYLE}</style>
</head>
<body>
${body}
</body>
</html>
`
}

interface Listed {
  name: string
  cid: CID | undefined
  /** Undefined for folders, whose total size is not computed. */
  size: number | undefined
}

/** @param namespace `/ipfs` or `/name` @param names from the root on */
export async function listing(
  folder: Folder,
  { namespace, names }: { namespace: string; names: readonly string[] },
  getBlock: GetBlock
): Promise<string> {
  const { entries, more } = await entriesOf(folder, getBlock)
  const hrefs = names.map((_, i) => [namespace, ...names.slice(0, i + 1).map(encodeURIComponent)].join('/'))
  const currentHref = hrefs.at(-1) ?? namespace
  const crumbs = names.map((name, i) => `<a href="${hrefs[i]}">${escapeHtml(name)}</a>`)
  const up = names.length > 1 ? `<tr><td><a href="${currentHref}/..">..</a></td></tr>\n` : ''
  const rows = entries.map((entry) => row(currentHref, entry)).join('\n')
  const rest = more ? `\n<p>Only the first ${LISTED_MAX} entries are listed.</p>` : ''
  const body = `<h1>Index of ${namespace}/${crumbs.join('/')}</h1>\n<table>\n${up}${rows}\n</table>${rest}`
  return page(names.at(-1) ?? '', body)
}

function row(currentHref: string, { name, cid, size }: Listed): string {
  const link = `<a href="${currentHref}/${encodeURIComponent(name)}">${escapeHtml(name)}</a>`
  return `<tr><td>${link}</td><td>${hashLink(name, cid)}</td><td>${size ?? ''}</td></tr>`
}

/** The file name is encoded twice, as by other gateways. `fileName` in `respond.ts` decodes it. */
function hashLink(name: string, cid: CID | undefined): string {
  if (cid === undefined) return ''
  const filename = encodeURIComponent(encodeURIComponent(name))
  const text = cid.toString()
  const short = `${text.slice(0, 8)}…${text.slice(-4)}`
  return `<a class="ipfs-hash" translate="no" href="/ipfs/${text}?filename=${filename}">${short}</a>`
}

async function entriesOf(folder: Folder, getBlock: GetBlock): Promise<{ entries: Listed[]; more: boolean }> {
  if (folder.prefix !== undefined) return inBucket(folder.cid, folder.prefix, getBlock)
  const node = readNode(folder.cid, await getBlock(folder.cid))
  if (node.type === 'directory') {
    const listed = node.links.slice(0, LISTED_MAX)
    const more = node.links.length > LISTED_MAX
    return { entries: listed.map((link) => ({ name: link.name, cid: cidIn(link), size: link.size })), more }
  }
  const entries: Entry[] = []
  for await (const entry of readDirectory(folder.cid, getBlock)) {
    if (entries.length === LISTED_MAX) return { entries: sorted(entries), more: true }
    entries.push(entry)
  }
  return { entries: sorted(entries), more: false }
}

function sorted(entries: readonly Entry[]): Listed[] {
  return entries
    .map(({ name, cid, dagSize }) => ({ name, cid, size: dagSize }))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
}

async function inBucket(bucket: CID, prefix: string, getBlock: GetBlock) {
  const { entries, more } = await pageOf(bucket, getBlock, { prefix, delimiter: '/', limit: LISTED_MAX })
  const listed = entries.flatMap((entry): Listed[] => {
    if ('prefix' in entry)
      return [{ name: entry.prefix.slice(prefix.length, -1), cid: undefined, size: undefined }]
    const name = entry.key.slice(prefix.length)
    return name === '' ? [] : [{ name, cid: entry.cid, size: entry.size }] // the folder marker
  })
  return { entries: listed, more }
}

/** A document as text, with its links spelled out. */
export function preview(cid: CID, bytes: Uint8Array): string {
  const text = new TextDecoder().decode(dagJson.encode(decodeDocument(cid, bytes)))
  return page(cid.toString(), `<h1>${cid}</h1>\n<pre>${escapeHtml(text)}</pre>`)
}
