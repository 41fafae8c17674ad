/** HTTP headers that are stored with an object, and their encoding in responses. */

/** Headers that are returned as they were uploaded. */
export const STORED_HEADERS = [
  'cache-control',
  'content-disposition',
  'content-encoding',
  'content-language',
  'expires'
] as const

/** Such text is the same in every encoding. */
export function isPrintableAscii(text: string): boolean {
  return /^[ -~]*$/.test(text)
}

/** Makes text safe for a response header. An object stored through another interface may hold any text. */
export function headerBytes(text: string, encoding: 'utf8' | 'latin1' = 'utf8'): string {
  if (isPrintableAscii(text)) return text
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what a header cannot have
  return Buffer.from(text.replace(/[\u0000-\u0008\u000a-\u001f\u007f]/g, ' '), encoding).toString('latin1')
}
