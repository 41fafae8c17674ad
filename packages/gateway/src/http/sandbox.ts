/** Content security policy of stored pages. They work normally, but have an opaque origin. */

const ALLOWED = [
  'allow-scripts',
  'allow-forms',
  'allow-modals',
  'allow-popups',
  'allow-popups-to-escape-sandbox',
  'allow-downloads'
]

export const SANDBOX = `sandbox ${ALLOWED.join(' ')}`

/** Types that a browser opens in its own player. */
const PLAYABLE = /^(audio|video)\/[\w.-]+$/i

/**
 * The player requests its file again, and from an opaque origin that would need CORS. So it keeps the origin,
 * which nothing in it can use: it has no script, and the type is not guessed.
 */
export function playerHeaders(type: string): Record<string, string> {
  if (!PLAYABLE.test(type)) return {}
  const policy = "default-src 'none'; media-src 'self'; style-src 'unsafe-inline'; sandbox allow-same-origin"
  return { 'content-security-policy': policy, 'x-content-type-options': 'nosniff' }
}
