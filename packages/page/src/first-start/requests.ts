/** Requests to the `cairn open` that serves this page. */
import type { FirstStartChoice, FirstStartState, FirstStartWarning } from '@cairn/blocks'

/** The token lasts as long as the tab, so the page survives a reload. */
const TOKEN_STORAGE_KEY = 'cairn-first-start'

/** `code` is that of the server's error, or CLOSED if there is no server any more. */
export type Refusal = Error & { code?: string; hint?: string }

async function post<T>(route: string, body: object = {}): Promise<T> {
  const response = await fetch(`/first-start/${route}`, {
    method: 'POST',
    headers: {
      authorization: `Bearer ${sessionStorage.getItem(TOKEN_STORAGE_KEY)}`,
      'content-type': 'application/json'
    },
    body: JSON.stringify(body)
  }).catch(({ message }: Error) => {
    throw Object.assign(new Error(message), { code: 'CLOSED' })
  })
  const reply = await response.json()
  if (response.ok) return reply
  throw Object.assign(new Error(), reply.error)
}

/** Signs in with the code in the URL, if there is one. Waits for a start that is under way. */
export async function loadState(): Promise<FirstStartState> {
  const code = /^#sign-in=([\w-]+)$/.exec(location.hash)?.[1]
  if (code !== undefined) {
    history.replaceState(undefined, '', '/') // keeps it out of the browser history
    sessionStorage.setItem(TOKEN_STORAGE_KEY, (await post<{ token: string }>('sign-in', { code })).token)
  }
  return await post('state')
}

export const check = (choice: FirstStartChoice): Promise<unknown> => post('check', choice)

export async function start(choice: FirstStartChoice): Promise<FirstStartWarning[]> {
  return (await post<{ warnings: FirstStartWarning[] }>('start', choice)).warnings
}

/** Leaves for the node's web UI. */
export async function finish(): Promise<void> {
  const { url } = await post<{ url: string }>('finish')
  sessionStorage.removeItem(TOKEN_STORAGE_KEY)
  location.replace(url)
}
