/** Button that copies an expiring link to one file, or to a folder as a zip file. */
import { useState } from 'preact/hooks'
import { rootAt } from '../state/browse.ts'
import { downloadLink, linkTo } from '../state/links.ts'
import { type Route, titleOf } from '../text/route.ts'

const HOUR_MS = 3_600_000
const LIFETIMES_MS = {
  '1 hour': HOUR_MS,
  '1 day': 24 * HOUR_MS,
  '1 week': 7 * 24 * HOUR_MS,
  '30 days': 30 * 24 * HOUR_MS
}
type Lifetime = keyof typeof LIFETIMES_MS

export function CopyLink({ route, folder = false }: { route: Route; folder?: boolean }) {
  const [result, setResult] = useState<{ text: string; url?: string }>({ text: '' })
  const [lifetime, setLifetime] = useState<Lifetime>('1 week')
  const copy = async (): Promise<void> => {
    const root = rootAt(route)
    if (root === undefined) return
    const shared = { title: [route.title, ...route.path].join('/'), lifetimeMs: LIFETIMES_MS[lifetime] }
    const link = await linkTo(root, route.path, shared).catch((error: Error) =>
      setResult({ text: error.message })
    )
    if (link === undefined) return
    const url = folder ? downloadLink(link, `${titleOf(route)}.zip`) : link
    const isLocal = /^(127\.|localhost$|\[::1\]$)/.test(location.hostname)
    const text = `Valid for ${lifetime}${isLocal ? ', on this computer only' : ''}.`
    try {
      await navigator.clipboard.writeText(url)
      setResult({ text: `Copied. ${text}` })
    } catch {
      setResult({ text, url }) // over plain HTTP, browsers offer the clipboard only on localhost
    }
  }
  return (
    <span class="copy">
      <button type="button" class="quiet" onClick={copy}>
        Copy link
      </button>
      <select
        aria-label="Link lifetime"
        value={lifetime}
        onChange={({ currentTarget }) => setLifetime(currentTarget.value as Lifetime)}
      >
        {Object.keys(LIFETIMES_MS).map((label) => (
          <option key={label}>{label}</option>
        ))}
      </select>
      <span role="status" class="soft small">
        {result.url !== undefined && (
          <input readOnly value={result.url} aria-label="Link" onFocus={selectAll} />
        )}
        {result.text}
      </span>
    </span>
  )
}

export function selectAll({
  currentTarget
}: {
  currentTarget: HTMLInputElement | HTMLTextAreaElement
}): void {
  currentTarget.select()
}
