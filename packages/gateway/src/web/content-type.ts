/** Content-Type detection by file name and leading bytes, and the Content-Disposition header. */
import { fileTypeFromBuffer } from 'file-type'
import mime from 'mime'

/** Leading bytes used for detection. */
export const SNIFFED_BYTES = 4_100
const UNKNOWN = 'application/octet-stream'
const TEXT = /^(text\/|application\/(javascript|xml|xhtml\+xml)$|image\/svg\+xml$)/

/** Undefined if the name does not determine the type. */
export function typeByName(name: string | undefined): string | undefined {
  return name === undefined ? undefined : (mime.getType(name) ?? undefined)
}

/** Whether the leading bytes are needed to detect the type or charset. */
export function needsContent(type: string | undefined): boolean {
  return type === undefined || TEXT.test(type)
}

/**
 * @param start the first SNIFFED_BYTES of it
 * @param isComplete whether that is all of it
 */
export async function typeOfContent(
  type: string | undefined,
  start: Uint8Array,
  isComplete: boolean
): Promise<string> {
  const text = textIn(start, isComplete)
  const kind =
    type ?? (await fileTypeFromBuffer(start))?.mime ?? (text === undefined ? UNKNOWN : kindOf(text))
  // for other encodings the browser uses the page's own declaration
  return TEXT.test(kind) && text !== undefined ? `${kind}; charset=utf-8` : kind
}

function textIn(start: Uint8Array, isComplete: boolean): string | undefined {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(start, { stream: !isComplete })
    // biome-ignore lint/suspicious/noControlCharactersInRegex: these are in no text
    return /[\u0000-\u0008\u000e-\u001a\u001c-\u001f]/.test(text) ? undefined : text
  } catch {
    return undefined
  }
}

function kindOf(text: string): string {
  const start = text.trimStart()
  if (/^<(!doctype html|html|head|body|script|title|h1|div|p|a|table)[\s>]/i.test(start)) return 'text/html'
  if (/^(<\?xml[^>]*>\s*)?(<!--.*?-->\s*)?<svg[\s>]/is.test(start)) return 'image/svg+xml'
  return /^[[{]/.test(start) && isJson(text) ? 'application/json' : 'text/plain'
}

/** Only the start of a longer file is available. It counts as JSON if it begins like an object. */
function isJson(text: string): boolean {
  if (text.length >= SNIFFED_BYTES - 4) return /^\s*(\{\s*"|\[\s*[[{"\d])/.test(text)
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/** Content-Disposition with an ASCII fallback name (RFC 6266). Browsers would decode `%20` in that. */
export function disposition(type: 'inline' | 'attachment', name: string): string {
  const plain = name.replace(/[^\u0020-\u007e]|%(?=[0-9a-f]{2})/gi, '_').replace(/["\\]/g, '\\$&')
  const exact =
    plain === name ? '' : `; filename*=UTF-8''${encodeURIComponent(name).replace(/['()*]/g, escaped)}`
  return `${type}; filename="${plain}"${exact}`
}

function escaped(char: string): string {
  return `%${char.charCodeAt(0).toString(16).toUpperCase()}`
}
