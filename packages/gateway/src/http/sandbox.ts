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
